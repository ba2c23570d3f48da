// Memory in pieces that the kernel may back with one page each: one fault to clear it all, and one
// entry of the translation buffers for what otherwise takes 512. Thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <new>

#include <sys/mman.h>
#include <unistd.h>

namespace kv {

inline constexpr size_t kHugePageBytes = size_t{2} << 20;
inline constexpr auto kHugePageAlignment = std::align_val_t{kHugePageBytes};

/// Free it with `::operator delete(page, kHugePageAlignment)`.
inline char* new_huge_page() {
  auto* const page = static_cast<char*>(::operator new(kHugePageBytes, kHugePageAlignment));
#ifdef MADV_HUGEPAGE
  // A wish: the memory is as good without.
  static_cast<void>(madvise(page, kHugePageBytes, MADV_HUGEPAGE));
#endif
  return page;
}

/// Gives the pages that are whole within `bytes` from `begin`, which end with a page, back to the
/// system; they are zeros when they are used again. From then on all of `piece`, a huge page, is
/// small pages: else the kernel might fill the gap to make it one again. A wish, too.
inline void release_pages(char* piece, char* begin, size_t bytes) {
#ifdef MADV_NOHUGEPAGE
  static_cast<void>(madvise(piece, kHugePageBytes, MADV_NOHUGEPAGE));
#endif
  const auto page = static_cast<size_t>(sysconf(_SC_PAGESIZE));
  const size_t before = (page - reinterpret_cast<uintptr_t>(begin) % page) % page;
  if (before < bytes) static_cast<void>(madvise(begin + before, bytes - before, MADV_DONTNEED));
}

}  // namespace kv
