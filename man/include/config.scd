*--config* _FILE_
	Read settings from _FILE_, which must exist. The default is *$KV_CONFIG*; if that is not set, the first of
	~/.config/kv/kv.toml and /etc/kv/kv.toml that exists. See *kv.toml*(5).
