*-h*, *--help*
	Print a summary with examples.

*--version*
	Print the version.
