/* Calls the extension acl_review as the core does, for its test and for the fuzzer. */
#ifndef TEST_REVIEW_CALL_H
#define TEST_REVIEW_CALL_H

#include <muster/plugin.h>

#include "access/acls.h"

extern const struct mu_plugin MU_PLUGIN_SYMBOL(extension_acl_review);

static inline void review_call(struct mu_acl_review review, const char *text)
{
    const struct mu_acl_review_interface *reviewer =
        MU_PLUGIN_SYMBOL(extension_acl_review).interfaces[0].table;
    review.struct_size = sizeof(review);
    review.text = text;
    review.find_action = acls_find_action;
    reviewer->run(NULL, &review);
}

#endif
