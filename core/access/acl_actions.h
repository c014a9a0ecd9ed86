/* The actions that the file of --acls can have rules for, such as "view_tasks", and the
 * kind of object that each action applies to. */
#ifndef MU_ACCESS_ACL_ACTIONS_H
#define MU_ACCESS_ACL_ACTIONS_H

#include <stddef.h>

enum acl_objects {
    ACL_NAMES,
    /* The names are paths, so "a/%" in a rule means everything below "a". */
    ACL_PATHS,
    /* The objects have no names, so a rule may only use ANY or NONE. */
    ACL_NO_NAMES,
};

struct acl_action {
    const char *key;
    const char *object; /* the JSON member of a rule that lists the objects */
    enum acl_objects objects;
};

extern const struct acl_action acl_actions[];
extern const size_t acl_action_count;

/* Return the index of this key in acl_actions, or -1. Names from older versions of Mesos
 * are accepted. */
int acl_action_find(const char *key);
/* Return the known key that is most similar to a misspelled key, or NULL. */
const char *acl_action_nearest(const char *key);

#endif
