# Ordinary uses of Rails's cache. usage: ruby rails_cache.rb PORT
require "active_support"
require "active_support/cache"

def check(actual, expected)
  raise "#{actual.inspect} is not #{expected.inspect}" unless actual == expected
end

cache = ActiveSupport::Cache.lookup_store(
  :redis_cache_store,
  url: "redis://127.0.0.1:#{ARGV[0]}/0", namespace: "shop", read_timeout: 30,
  error_handler: ->(exception:, **) { raise exception }
)
check cache.fetch("price", expires_in: 60) { 12 }, 12
check cache.fetch("price") { 13 }, 12
check cache.write("price", 14, unless_exist: true), false
cache.write_multi("item:1" => [1], "item:2" => [2])
check cache.read_multi("item:1", "item:2", "item:3"), { "item:1" => [1], "item:2" => [2] }
check [cache.increment("hits", 5, expires_in: 60), cache.decrement("hits")], [5, 4]
cache.delete_matched("item:*")
check cache.exist?("item:1"), false
cache.clear
check cache.read("price"), nil
