*--endpoint* _LIST_
	The coordinators to try, in order, separated by commas. One that does not answer is skipped. Overrides
	*KV_ENDPOINT* and kv.toml.
