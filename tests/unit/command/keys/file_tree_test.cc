#include "libkv/command/keys/file_tree.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <optional>
#include <sstream>

#include <gtest/gtest.h>

namespace kv {
namespace {

namespace fs = std::filesystem;

class FileTreeTest : public ::testing::Test {
 protected:
  void SetUp() override {
    std::string made = (fs::temp_directory_path() / "kv-tree.XXXXXX").string();
    ASSERT_NE(::mkdtemp(made.data()), nullptr);
    place_ = made;
    tree_ = std::move(*FileTree::open((place_ / "to").string()));
  }
  void TearDown() override { fs::remove_all(place_); }

  std::string contents(const std::string& path) {
    std::ostringstream text;
    text << std::ifstream(place_ / path, std::ios::binary).rdbuf();
    return text.str();
  }
  ErrorKind refusal(BytesView key, BytesView value = "value") {
    const Status status = tree_->write(key, value);
    EXPECT_FALSE(status) << key;
    return status ? ErrorKind::io : status.error().kind;
  }

  fs::path place_;
  std::optional<FileTree> tree_;
};

TEST_F(FileTreeTest, WritesFilesWithTheDirectoriesOnTheirWay) {
  EXPECT_TRUE(tree_->write("a/b/c", "one"));
  EXPECT_TRUE(tree_->write("a/d", "two"));
  EXPECT_TRUE(tree_->write("./a//b/e f\n\xff", ""));
  EXPECT_TRUE(tree_->write("a/b/c", "again"));
  EXPECT_TRUE(tree_->write("empty/one/", ""));
  EXPECT_EQ(contents("to/a/b/c"), "again");
  EXPECT_EQ(contents("to/a/d"), "two");
  EXPECT_TRUE(fs::is_regular_file(place_ / "to/a/b/e f\n\xff"));
  EXPECT_TRUE(fs::is_directory(place_ / "to/empty/one"));
}

TEST_F(FileTreeTest, KeysDoNotShareAFile) {
  EXPECT_TRUE(tree_->write("./a/b", "first"));
  for (const char* key : {"a/b", "a//b", "a/./b"}) EXPECT_EQ(refusal(key), ErrorKind::invalid);
  EXPECT_EQ(contents("to/a/b"), "first");
  EXPECT_TRUE(tree_->write("ab", "other"));
}

TEST_F(FileTreeTest, NothingLeavesTheDirectory) {
  const std::string outside = (place_ / "outside").string();
  for (const std::string& key : {outside, std::string("../outside"), std::string("a/../../outside"),
                                 std::string("a/.."), std::string(".."), std::string("../"),
                                 std::string("."), std::string("a/."), std::string("a\0b", 3)})
    EXPECT_EQ(refusal(key), ErrorKind::invalid);
  EXPECT_EQ(refusal("directory/", "a value"), ErrorKind::invalid);
  EXPECT_FALSE(fs::exists(outside));
}

TEST_F(FileTreeTest, LinksAreNotFollowed) {
  fs::create_directory(place_ / "outside");
  std::ofstream(place_ / "outside/file") << "as it was";
  fs::create_directory_symlink(place_ / "outside", place_ / "to/link");
  fs::create_symlink(place_ / "outside/file", place_ / "to/file");
  fs::create_hard_link(place_ / "outside/file", place_ / "to/hard");
  EXPECT_EQ(refusal("link/new"), ErrorKind::invalid);
  EXPECT_EQ(refusal("link/", ""), ErrorKind::invalid);
  EXPECT_EQ(refusal("file"), ErrorKind::invalid);
  EXPECT_TRUE(tree_->write("hard", "new"));
  EXPECT_EQ(contents("to/hard"), "new");
  EXPECT_EQ(contents("outside/file"), "as it was");
  EXPECT_FALSE(fs::exists(place_ / "outside/new"));
}

TEST_F(FileTreeTest, AFileWhereADirectoryIsNeededIsAFailureHere) {
  EXPECT_TRUE(tree_->write("a", "file"));
  EXPECT_EQ(refusal("a/b"), ErrorKind::io);
  EXPECT_TRUE(tree_->write("d/e", "file"));
  EXPECT_EQ(refusal("d"), ErrorKind::io);
  EXPECT_EQ(contents("to/d/e"), "file");
}

}  // namespace
}  // namespace kv
