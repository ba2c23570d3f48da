*--resume* _FILE_
	Save the input position to _FILE_ about once a second, and start there if _FILE_ exists. After an interruption, repeat the
	command with the same input. The last few records may be applied twice.

	The position stops at the first record that was unavailable, had an unknown outcome, was denied, or whose keyspace did
	not exist. The next run retries that record and all later ones. Records rejected for other reasons count as done.

	The command exits 2 if the input ends before the saved position. It also does if _FILE_.sum shows that the command, the cluster, the keyspace
	or the finished records have changed, or that the keyspace has been emptied or dropped. If your input has different values on
	each run, remove only _FILE_.sum, which skips these checks. Both files are removed
	when nothing is left to resume, unless you give *--keep-position*.
