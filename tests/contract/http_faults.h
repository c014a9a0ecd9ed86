/* Failures of single HTTP requests, for plugins that reach their server through
 * host->http_request. A pause or a kill rarely meets one request out of many, and never
 * cuts off one master alone. Streams stay intact. */
#ifndef TESTS_CONTRACT_HTTP_FAULTS_H
#define TESTS_CONTRACT_HTTP_FAULTS_H

#include "contract/contract_kit.h"

#define GAP_REQUESTS "single requests that fail (the plugin does not use http_request)"

enum http_fault {
    HTTP_INTACT,
    HTTP_REFUSED,
    HTTP_OVERLOADED, /* a proxy responds with 503 */
    HTTP_REQUEST_LOST,
    HTTP_REQUEST_LATE, /* it times out, and arrives in http_faults_deliver() */
    HTTP_RESPONSE_LOST,
    HTTP_RESPONSE_SLOW,
};

/* Call this between kit_host_open() and kit_create(). `choose` runs for each request. */
void http_faults_begin(struct kit *k, enum http_fault (*choose)(void));
/* Send the late requests, and wait until the server has handled them. */
void http_faults_deliver(struct kit *k);

#endif
