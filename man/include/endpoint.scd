*--endpoint* _LIST_
	The coordinators to try, in order, separated by commas. One that does not answer is skipped. Overrides
	*KV_ENDPOINT* and kv.toml. Requests then go only to these, unless _client.routing_ is set (*kv-network*(7)).
