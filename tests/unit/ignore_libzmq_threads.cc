// Makes the thread sanitizer ignore the memory accesses of the threads that libzmq starts.
//
// The system's libzmq is not instrumented, so the sanitizer cannot see the atomic operations that
// pass messages to and from these threads, and takes each word of a message for a race. A
// suppression does not suffice. g++ 12 keeps each such word in a list that it searches linearly, so
// a large message takes minutes. A suppression also fails if the earlier stack cannot be restored.
//
// Races between kv's own threads are reported, even inside libzmq.

#include <cerrno>
#include <memory>
#include <new>
#include <string_view>

#include <dlfcn.h>
#include <pthread.h>

// These are in the sanitizer's runtime, which declares them in no header.
void begin_ignoring_accesses() asm("__tsan_ignore_thread_begin");
void end_ignoring_accesses() asm("__tsan_ignore_thread_end");

namespace {

using Routine = void* (*)(void*);

struct Start {
  Routine routine;
  void* argument;
};

bool is_in_libzmq(Routine routine) {
  Dl_info found{};
  return dladdr(reinterpret_cast<void*>(routine), &found) != 0 &&
         std::string_view(found.dli_fname).find("libzmq.so") != std::string_view::npos;
}

void* run_ignored(void* argument) {
  const std::unique_ptr<Start> start(static_cast<Start*>(argument));
  begin_ignoring_accesses();
  void* const result = start->routine(start->argument);
  end_ignoring_accesses();
  return result;
}

}  // namespace

/// The dynamic linker finds this definition first, and the sanitizer's next.
extern "C" int pthread_create(pthread_t* thread, const pthread_attr_t* attr, Routine routine,
                              void* arg) noexcept {
  const auto create =
      reinterpret_cast<decltype(&pthread_create)>(dlsym(RTLD_NEXT, "pthread_create"));
  if (!is_in_libzmq(routine)) return create(thread, attr, routine, arg);
  auto* const start = new (std::nothrow) Start{routine, arg};
  if (start == nullptr) return EAGAIN;
  const int error = create(thread, attr, run_ignored, start);
  if (error != 0) delete start;
  return error;
}
