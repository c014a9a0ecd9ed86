/* Uses skopeo for the pulls that muster-image cannot do: on a host that has rules for the
 * registry in /etc/containers, for images that are files, and for Docker's schema 1.
 * skopeo only fills the layout (layout.h), and muster-image unpacks that. */
#ifndef NAT_IMAGES_SKOPEO_H
#define NAT_IMAGES_SKOPEO_H

#include <muster/task.h>

#include "name.h"

/* What the host's files say about a registry. If a file cannot be read or understood, it
 * counts as a rule, and skopeo decides. */
struct nat_host_rules {
    bool may_redirect; /* registries.conf may send requests elsewhere, or block them */
    bool has_any;      /* that, certificates, or a policy for signatures */
};
/* `etc` is "/etc". It blocks, and any thread may call it. */
struct nat_host_rules nat_skopeo_find_rules(const char *etc, const char *repository);

/* How skopeo reads a file of the images' directory. Its error tells the next form. */
enum nat_archive_form { NAT_DOCKER_ONE, NAT_DOCKER_NAMED, NAT_OCI_ONE, NAT_OCI_NAMED };

struct nat_skopeo { /* zeroed: the first attempt */
    enum nat_archive_form form;
    bool must_convert; /* the manifest or skopeo is old */
};

/* Both add a command to `out`. The first command prints the digest. `source` is the
 * image's name by its digest, or NULL for the file archive.tar. */
void nat_skopeo_ask(const struct nat_image_name *name, struct mu_strings *out);
void nat_skopeo_copy(const struct nat_skopeo *s,
                     const struct nat_image_name *name,
                     const char *source,
                     struct mu_strings *out);
/* The copy has failed with *error. Returns true if another attempt can succeed with the
 * changed `s`. Otherwise *error may have become a clearer text. */
bool nat_skopeo_adapt(struct nat_skopeo *s, bool is_file, const char **error);

#endif
