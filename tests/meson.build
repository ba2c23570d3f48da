gtest = dependency('gtest')
gtest_main = dependency('gtest_main')
rapidcheck = declare_dependency(link_args: ['-lrapidcheck'])
# A test's time limit only ends a test that hangs. It is far beyond what a test needs on a busy machine.
hang_seconds = 900
subdir('kit')
subdir('sim')
subdir('crash')
subdir('unit')
subdir('fuzz')
subdir('bench')
subdir('cluster')
subdir('transcripts')
subdir('costs')
