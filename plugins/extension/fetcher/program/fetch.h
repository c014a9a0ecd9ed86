/* Brings the files of all URIs into the working directory, one after the other. */
#ifndef FETCHER_FETCH_H
#define FETCHER_FETCH_H

#include "cache_link.h"

/* Blocks. After an error, `at` on the board is the URI that has failed. */
MU_NODISCARD int
fetch_all(const struct order *order, struct cache_link *cache, struct mu_error *err);

#endif
