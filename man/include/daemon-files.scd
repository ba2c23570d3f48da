_/etc/kv/member-N.toml_
	The settings that the unit @NAME@@N reads.

_/etc/kv/kv.toml_, _~/.config/kv/kv.toml_
	The settings, if no other file is named.
