*--resume* _FILE_
	Save the input position to _FILE_, and start there if _FILE_ exists. After an interruption, repeat the command with the same
	input. See *RESUMING* in *kv-records*(5).
