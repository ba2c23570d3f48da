unit_tests += {'transport': files('admission_queue_test.cc', 'endpoint_test.cc', 'link_meter_test.cc')}
