*7*
	Denied. The client's role or list of keyspaces does not allow the request, or its key was removed (*kv-access*(1)).
	Also: the coordinator's socket belongs to another user, the coordinator is on another host and no key is set, or
	other users may read the key's file.
