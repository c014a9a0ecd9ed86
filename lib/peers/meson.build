# The schedulers, lib/mesos and the command line link this library too. The daemon does not.
plug_older_words = static_library('plug_older_words', 'older/words.c', kwargs: lib_kwargs)
# The command line and the extension `forward` link this one.
plug_tunnel = static_library('plug_tunnel', 'tunnel.c', kwargs: lib_kwargs, link_with: mu_plain)
