*0*
	It stopped cleanly after SIGTERM or SIGINT.

*2*
	Bad usage, or a setting is missing, unknown or malformed. The endpoint is in use, or it is not on the loopback and no
	_key\_file_ is set. For kv-node and kv-gossip also: the directory is in use, belongs to another daemon, member or cluster, or
	was written by a newer version.

*3*
	The endpoint's address is on no interface, or its name is not known. See *kv-network*(7).

*6*
	kv-node and kv-gossip: the directory has corrupt data that prevents a start. The message names the file.

*7*
	The system did not allow it to listen on the endpoint, or other users may read the key's file.

*8*
	A file or network operation failed on this host, for example because the disk is full or a permission is missing.

The systemd unit restarts the daemon after every exit status except 0, 2 and 7.
