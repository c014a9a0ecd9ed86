/* The routes below /muster/projects. Only the leader answers them. Loop thread. */
#ifndef PRJ_CODEC_REQUESTS_H
#define PRJ_CODEC_REQUESTS_H

#include "project.h"

int prj_routes_add(struct prj *p, struct mu_error *err);

#endif
