*--as-of* _TIME_
	With *--from*: use the newest backup that began at or before _TIME_, which is one of:

	- a day: _yesterday_, _today_ or _2027-01-31_
	- a minute or second: _"2027-01-31 14:30"_, _2027-01-31T14:30:05_ (a fraction may follow) or _20270131T143005Z_
	- a duration before now, such as _36h_

	A day, minute or second means its end, so _yesterday_ selects the last backup that began before today. Times are in the
	local time zone, unless they end in _Z_ or in an offset such as _+01:00_.
