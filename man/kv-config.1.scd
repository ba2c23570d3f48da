kv-config(1)

# NAME

kv-config - show each setting, its value and where it came from

# SYNOPSIS

*kv-config* [options] [_NAME_...]

# DESCRIPTION

Prints every setting of kv, or those named, one a line: its name, its value and where
the value came from, with tabs between. A setting that has no value shows *-* twice, a key _(secret)_.

A value comes from the first of these that has it: a flag, the environment, the file,
the default. Where it came from is the flag's name, the variable's name, _FILE_:_LINE_,
or *default*.

# OPTIONS

*--json*
	Print JSON Lines: an object a setting with _name_ and, if it has a value, _value_ and
	_from_.

; include keyspace

; include endpoint

; include timeout

; include config

; include help

# EXIT STATUS

*0*
	Done.

*2*
	A setting is unknown or malformed, in the file, the environment or a flag; the message
	names the file and line. Or: bad usage.

*8*
	The file cannot be read, or stdout cannot be written.

# EXAMPLES

Which timeout does this shell use, and why?

```
$ kv-config client.timeout
client.timeout	5s	default
$ KV_TIMEOUT=250ms kv-config client.timeout
client.timeout	250ms	KV_TIMEOUT
```

# SEE ALSO

*kv*(7), *kv.toml*(5)
