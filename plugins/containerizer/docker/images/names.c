/* See names.h. */
#include "names.h"

#include "containers/docker/text.h"
#include "containers/images/built.h"
#include "kit/alloc.h"

bool dkr_same_name(const char *a, const char *b)
{
    mu_auto_free char *x = plug_image_plain_name(a);
    mu_auto_free char *y = plug_image_plain_name(b);
    return dkr_equal(x, y);
}

static char *repository_of(const char *name)
{
    char *plain = plug_image_plain_name(name);
    char *last = strrchr(plain, '/');
    last = last != NULL ? last : plain;
    last[strcspn(last, ":@")] = '\0';
    return plain;
}

bool dkr_same_repository(const char *a, const char *b)
{
    mu_auto_free char *x = repository_of(a);
    mu_auto_free char *y = repository_of(b);
    return dkr_equal(x, y);
}

/* containerd's store also finds a built image by its repository and a digest. */
static bool leads_to_tag(const char *ref, const char *tag)
{
    return strchr(ref, '@') != NULL ? dkr_same_repository(ref, tag)
                                    : dkr_same_name(ref, tag);
}

static bool marks_name(const struct mu_strings *names, const char *mark, const char *ref)
{
    if (!plug_image_is_mark(mark)) {
        return false;
    }
    for (size_t i = 0; i < names->count; i++) {
        mu_auto_free char *end = plug_mark_of_name(names->v[i]);
        if (dkr_equal(strrchr(mark, ':'), end) && leads_to_tag(ref, names->v[i])) {
            return true;
        }
    }
    return leads_to_tag(ref, mark);
}

bool dkr_name_is_built(const struct mu_strings *names, const char *name)
{
    for (size_t i = 0; i < names->count; i++) {
        if (marks_name(names, names->v[i], name)) {
            return true;
        }
    }
    return false;
}

static bool have_same_group(const char *a, const char *b)
{
    size_t len = (size_t)(strrchr(a, '/') - a) + 1;
    return strncmp(a, b, len) == 0 && strchr(b + len, '/') == NULL;
}

bool dkr_name_is_foreign(const struct mu_strings *names,
                         const char *ref,
                         const char *path)
{
    bool has_owner = false;
    for (size_t i = 0; i < names->count; i++) {
        const char *name = names->v[i];
        if (!marks_name(names, name, ref)) {
            continue;
        }
        const char *from = name + strlen(PLUG_PUSHED_HOST);
        const char *suffix = strstr(from + 1, PLUG_BUILT_SUFFIX);
        if (suffix == NULL) {
            continue; /* the mark names no app */
        }
        mu_auto_free char *app = plug_copy(from, (size_t)(suffix - from));
        if (have_same_group(app, path)) {
            return false;
        }
        has_owner = true;
    }
    return has_owner;
}
