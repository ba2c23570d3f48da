*-k*, *--keyspace* _NAME_
	The keyspace to work in. Overrides *KV_KEYSPACE* and kv.toml. Default: _default_.
