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

*--member* _M_
	Ask member _M_ for the settings with which its daemons were started, whatever its file says now. A fourth column names the
	daemons that have this value from this source, so a setting has several lines if they differ. Each daemon reports the settings
	at the top of the file, and those of its own section. Unset settings and secrets are left out. The role _monitor_ is enough.

*--json*
	Print JSON Lines, with an object for each line.

; include keyspace

; include endpoint

; include timeout

; include config

; include help

# EXIT STATUS

*2*
	The usage is wrong, or a setting is unknown or malformed. For an error in the file, the message names the line.
	With *--member* also: there is no such member, or its release is too old to report its settings.

*3*
	With *--member*: no coordinator answered, or the member or one of its daemons did not. The settings of its other daemons are
	still printed.

The other codes are as in *kv*(7).

# EXAMPLES

```
$ kv-config client.timeout
client.timeout	5s	default
$ KV_TIMEOUT=250ms kv-config client.timeout
client.timeout	250ms	KV_TIMEOUT
$ kv-config --member 2 value_bytes_max
value_bytes_max	1MiB	default	kv-node,kv-gossip,kv-coordinator,kv-repair
```

# SEE ALSO

*kv*(7), *kv.toml*(5), *kv-status*(1)
