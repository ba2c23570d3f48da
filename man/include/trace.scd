*--trace*
	Print on stderr what each replica did for a request, in microseconds. *kv-get*(1) describes the lines.
