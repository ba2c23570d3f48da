*--log-level* _LEVEL_
	The lowest level to log: _debug_, _info_, _warning_ or _error_. Overrides *KV_LOG_LEVEL* and kv.toml. Default: _info_.

*--ready-fd* _NUMBER_
	When the daemon listens, write a newline to this open file descriptor and close it.
