*--config* _FILE_
	Read settings from _FILE_, which must exist. The default is *$KV_CONFIG*; if that is not set, the first of
	~/.config/kv/kv.toml and /etc/kv/kv.toml that exists. See *kv.toml*(5). If you give this option, the endpoints and the key in
	_FILE_ override the environment, except in daemons and gateways.
