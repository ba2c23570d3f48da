*--check*
	Check the settings, and exit 0 without opening the data directory or the key file.
