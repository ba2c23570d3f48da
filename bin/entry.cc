// The entry point of a command that was compiled together with others. KV_MAIN is the name that its
// main() has in that unit. See meson.build.

int KV_MAIN(int argc, char** argv);

int main(int argc, char** argv) {
  return KV_MAIN(argc, argv);
}
