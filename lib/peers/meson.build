# The schedulers, lib/mesos and the command line link this library too. The daemon does not.
plug_older_words = static_library('plug_older_words', 'older/words.c', kwargs: lib_kwargs)
