	Writes to a read-only keyspace (*kv-keyspace alter --read-only*) are also denied.
