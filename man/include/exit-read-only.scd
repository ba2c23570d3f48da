	Writes to a read-only keyspace (*kv-keyspace alter --read-only*) are also denied, and so are those that add data to a keyspace at its size limit.
