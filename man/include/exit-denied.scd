*7*
	Denied. The client's role or list of keyspaces does not allow the request, or its key was removed (*kv-access*(1)).
	The command also exits 7 if the coordinator's socket belongs to another user, if the coordinator is on another host and
	no key is set, or if other users can read the key file.
