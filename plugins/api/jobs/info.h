/* Metronome's routes about the server itself. Marathon's port has other answers at some
 * of these paths, so only --metronome_port has them. Every master answers for itself. */
#ifndef JAP_INFO_H
#define JAP_INFO_H

#include "request.h"

void jap_info_ping(struct jap_request *rq);
void jap_info_versions(struct jap_request *rq);
void jap_info_leader(struct jap_request *rq);
void jap_info_metrics(struct jap_request *rq);

#endif
