*KV_CONFIG*, *KV_LOG_LEVEL*
	See *OPTIONS*.

*NOTIFY_SOCKET*
	Where to report readiness. systemd sets it.
