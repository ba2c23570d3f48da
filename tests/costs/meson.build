# Run by count_costs.py.
helpers += executable('kv_lockstep', 'lockstep.cc', dependencies: libkv_dep, override_options: cold_options)
