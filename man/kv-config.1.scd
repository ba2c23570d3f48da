kv-config(1)

# NAME

kv-config - show each setting, its value and where it came from

# SYNOPSIS

*kv-config* [options] [_NAME_...]

# DESCRIPTION

*kv-config* prints a line for every setting, or for those named, with its name, value and source, separated by tabs. The source is
a flag, a variable, _FILE_:_LINE_ or *default*, in that order of precedence. An unset setting has *-* as its value and source, and
a secret key is shown as _(secret)_.

As in other commands, the endpoints and the key in the file of *--config* override the variables (*kv.toml*(5)). To see what a
daemon or gateway would use, name its file in *KV_CONFIG*.

# OPTIONS

*--json*
	Print JSON Lines with each setting's _name_ and, if it is set, _value_ and _from_.

; include keyspace

; include endpoint

; include timeout

; include config

; include help

# EXIT STATUS

*0*
	Done.

*2*
	The usage is wrong, or a setting is unknown or malformed. For an error in the file, the message names the line.

*8*
	The file cannot be read, or stdout cannot be written.

# EXAMPLES

```
$ kv-config client.timeout
client.timeout	5s	default
$ KV_TIMEOUT=250ms kv-config client.timeout
client.timeout	250ms	KV_TIMEOUT
```

# SEE ALSO

*kv*(7), *kv.toml*(5)
