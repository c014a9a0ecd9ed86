# The app scheduler, the api plugins `muster` and `marathon`, and the extensions `turns` and `projects` link this library.
plug_protection = static_library('plug_protection', 'protection.c', '../applying/manual.c', '../applying/old_passwords.c', kwargs: lib_kwargs, link_with: plug_mounts)
