/* Chooses the file for a URI. The fetcher's working directory is the sandbox, and all
 * names are relative to it. The caller frees each returned text. */
#ifndef FETCHER_NAMES_H
#define FETCHER_NAMES_H

#include <muster/error.h>
#include <muster/task.h>

bool name_ends_with(const char *name, const char *end);
/* The path that a URI such as file:///etc/hosts names, or NULL if the URI is not a local
 * file. */
char *name_of_local_file(const char *uri);
/* The URI's output_file, or else the last part of the URI's path. If output_file ends
 * with a slash, it is the directory for the file. */
char *name_choose(const struct mu_uri *u);
/* The name that released versions gave the file: the text after the last slash, even if
 * that slash is in the query, up to a '?' or '#'. NULL if it equals `name`, or if those
 * versions could not fetch the URI. */
char *name_of_released(const struct mu_uri *u, const char *name);
/* Create the file and its directories, or replace the file. Returns a descriptor for
 * reading and writing. Fails if the file would not be below the sandbox. */
MU_NODISCARD int name_create(const char *name, struct mu_error *err);

#endif
