/* The fields of all JSON objects of the plugin and of muster-certificate.
 *
 * Code names a field only through these shapes (kit/shapes.h), which tests/lint/keys.py
 * enforces. The names are stored or sent, so none may change. */
#ifndef CERTIFICATES_SHAPES_H
#define CERTIFICATES_SHAPES_H

#include "kit/shapes.h"

/* clang-format off */

/* ---- the store (settings.h, book.h) ---- */

#define AUTHORITY_FIELDS(F) F(TEXT, email) F(TEXT, directory) F(TEXT, trust)
PLUG_SHAPE(AUTHORITY, AUTHORITY_FIELDS);

/* The other keys of the settings' `sealed` are zones. */
#define SEALED_FIELDS(F) F(TEXT, _account) F(TEXT, _eab)
PLUG_SHAPE(SEALED, SEALED_FIELDS);

#define SETTINGS_FIELDS(F) \
    F(NUMBER, format) F(RECORD, authority, AUTHORITY) F(TEXT, thumbprint) \
    F(TEXT, console) F(MAP, zones) F(MAP, sealed)
PLUG_SHAPE(SETTINGS, SETTINGS_FIELDS);

#define CERTIFICATE_FIELDS(F) \
    F(TEXT, name) F(TEXT, source) F(TEXT_ID, version) F(NUMBER, from) F(NUMBER, until) \
    F(TEXT, sealed)
PLUG_SHAPE(CERTIFICATE, CERTIFICATE_FIELDS);

#define STORED_NAME_FIELDS(F) \
    F(NUMBER, format) F(RECORD, certificate, CERTIFICATE) F(LIST, attempts) \
    F(NUMBER, due) F(NUMBER, failures) F(FLAG, asked) F(TEXT, reason) F(TEXT, quote) \
    F(NUMBER, held)
PLUG_SHAPE(STORED_NAME, STORED_NAME_FIELDS);

/* ---- the driver and the program (driver.h) ---- */

#define PUBLISHED_FIELDS(F) \
    F(TEXT, thumbprint) F(RECORD, certificate, CERTIFICATE) F(FLAG, console)
PLUG_SHAPE(PUBLISHED, PUBLISHED_FIELDS);

#define GATEWAY_FIELDS(F) \
    F(TEXT, host) F(NUMBER, port) F(FLAG, answers) F(FLAG, serves) F(TEXT, problem)
PLUG_SHAPE(GATEWAY, GATEWAY_FIELDS);

#define FLAGS_FIELDS(F) \
    F(TEXT, lego) F(TEXT, dns_program) F(TEXT, allow) F(TEXT, resolver) \
    F(NUMBER, http_port)
PLUG_SHAPE(FLAGS, FLAGS_FIELDS);

/* The variables of a zone that the program reads itself. */
#define VARIABLES_FIELDS(F) F(TEXT, HETZNER_API_KEY) F(TEXT, HETZNER_API_TOKEN)
PLUG_SHAPE(VARIABLES, VARIABLES_FIELDS);

/* The longest wait for a TXT record. An order may take 10 minutes more. */
enum { CRT_PROPAGATION_MAX_SECONDS = 2 * 3600, CRT_ORDER_SECONDS = 600 };

#define INPUT_FIELDS(F) \
    FLAGS_FIELDS(F) AUTHORITY_FIELDS(F) F(TEXT, name) F(TEXT, thumbprint) \
    F(RECORD_LIST, gateways, GATEWAY) F(TEXT, account) F(TEXT, eab) F(TEXT, provider) \
    F(TEXT, lines) F(MAP, variables) F(TEXT, pem)
PLUG_SHAPE(INPUT, INPUT_FIELDS);

/* `wait` (ms) or `retry_at` is the CA's Retry-After. `unsent`: no order reached it. */
#define ANSWER_FIELDS(F) \
    F(TEXT, failure) F(TEXT, quote) F(FLAG, unsure) F(FLAG, unsent) F(TEXT, key) \
    F(TEXT, thumbprint) F(TEXT, pem) F(TEXT, version) F(NUMBER, from) F(NUMBER, until) \
    F(TEXT, directory) F(NUMBER, wait) F(NUMBER, retry_at) F(NUMBER, renew_at)
PLUG_SHAPE(ANSWER, ANSWER_FIELDS);

/* ---- the API ---- */

#define BODY_FIELDS(F) \
    AUTHORITY_FIELDS(F) F(TEXT, eab) F(FLAG, staging) F(TEXT, provider) \
    F(TEXT, variables) F(TEXT, pem) F(FLAG, unchecked)
PLUG_SHAPE(BODY, BODY_FIELDS);

#define ROW_FIELDS(F) \
    F(TEXT, name) F(TEXT, state) F(FLAG, alarming) F(LIST, apps) F(TEXT, reason) \
    F(TEXT, detail) F(TEXT, source) F(TEXT, version) F(TEXT, expires) F(TEXT, next_try) \
    F(RECORD_LIST, gateways, GATEWAY)
PLUG_SHAPE(ROW, ROW_FIELDS);

#define LISTING_FIELDS(F) \
    F(FLAG, enabled) F(TEXT, email) F(TEXT, directory) F(MAP, zones) F(TEXT, console) \
    F(RECORD_LIST, certificates, ROW)
PLUG_SHAPE(LISTING, LISTING_FIELDS);

/* clang-format on */

#endif
