/* Helpers of the tests of the Marathon API: cmocka, golden files, and conversion of app
 * definitions from and to JSON text. */
#ifndef TESTS_UNIT_MARATHON_KIT_H
#define TESTS_UNIT_MARATHON_KIT_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <jansson.h>

#include <muster/app.h>

#include "definitions/codec_request.h"
#include "definitions/json/problems.h"

/* Read golden/<name>. Fails the test if it is not JSON. The caller releases the
 * result. */
json_t *kit_golden(const char *name);
/* Decode text: a whole definition, or a partial update of base. Fails the test if there
 * are problems. */
struct mu_app *kit_app(const char *text, const struct mu_app *base);
/* The definition in the form that the API returns. The caller frees the result. */
char *kit_app_text(const struct mu_app *app);
json_t *kit_app_json(const struct mu_app *app);
/* If the two values differ, print both and fail the test. */
void kit_assert_json(const json_t *got, const json_t *wanted, const char *what);

#endif
