# Rails's cache with 10,000 keys, in the database 1. usage: ruby bulk_cache.rb PORT
require "active_support"
require "active_support/cache"

cache = ActiveSupport::Cache.lookup_store(
  :redis_cache_store,
  url: "redis://127.0.0.1:#{ARGV[0]}/1", namespace: "shop", read_timeout: 60, write_timeout: 60,
  error_handler: ->(exception:, **) { raise exception }
)
pages = (1..10_000).to_h { |i| ["page:#{i}", "x" * 500] }
[-> { cache.delete_multi(pages.keys) }, -> { cache.clear }].each do |flush|
  cache.write_multi(pages)
  raise "entries are missing" unless cache.read_multi(*pages.keys) == pages
  flush.call
  raise "entries are left" unless cache.read_multi(*pages.keys).empty?
end
