unit_tests += {'transport': files('endpoint_test.cc', 'link_meter_test.cc')}
