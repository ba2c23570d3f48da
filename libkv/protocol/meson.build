cold_sources += files(
  'cluster_time.cc',
  'endpoint_check.cc',
  'first_map.cc',
  'lineage.cc',
  'start_check.cc',
  'status_fields.cc',
  'view_watch.cc',
)
