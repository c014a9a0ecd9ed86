mu_records = static_library('mu_records', 'app_extra_json.c', 'app_json.c', 'pod_json.c', kwargs: lib_kwargs, link_with: mu_codec, dependencies: dep_jansson)
