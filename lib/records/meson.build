mu_records = static_library('mu_records', 'app_extra_json.c', 'app_json.c', 'pod_json.c',
    'migrate/definitions.c', 'migrate/descriptions.c', 'migrate/outcomes.c', kwargs: lib_kwargs, link_with: [mu_codec, plug_mounts], dependencies: dep_jansson)
