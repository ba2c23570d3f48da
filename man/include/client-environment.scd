*KV_ENDPOINT*, *KV_KEYSPACE*, *KV_TIMEOUT*, *KV_CONFIG*
	See *OPTIONS*. *kv-config*(1) shows each setting and where it came from.
