*--timeout* _DURATION_
	Give up on a request after this time, such as _250ms_ or _5s_. Overrides *KV_TIMEOUT* and kv.toml. Default: _5s_.
	Time spent blocked on input or output does not count, except that a write whose outcome is in doubt is not retried once
	_DURATION_ has passed since it began.
