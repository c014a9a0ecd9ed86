/* Names the settings that reach a host or another group, and says what each one gives.
 *
 * A setting is a text KEY=VALUE in the words of a Compose file, such as
 * "cap_add=NET_ADMIN" or "volumes=/srv/media:ro". Approvals store these texts, so their
 * forms must stay. The functions are pure. The caller frees each `char *`. */
#ifndef PLUG_RIGHTS_SETTINGS_H
#define PLUG_RIGHTS_SETTINGS_H

#include <stdbool.h>

enum { PLUG_SETTING_MAX = 500 };

/* The one form of all spellings that give the same. */
char *plug_setting_format(const char *key, const char *value);
/* The same for a parameter of Docker. */
char *plug_setting_of_parameter(const char *key, const char *value);
/* The end of "The deployers get ...". NULL: nobody can approve this setting. */
const char *plug_setting_gives(const char *setting);
/* A setting that gives at least as much: a volume without ":ro", or else the same. */
char *plug_setting_widen(const char *setting);
/* The command that approves the setting, for a shell. */
char *plug_setting_command(const char *app_id, const char *setting);
/* Return true for the name of the app's group, perhaps with one more word: shop_db. */
bool plug_is_own_container_name(const char *app_id, const char *name);
/* The name of a volume that Docker keeps only for the app's group: muster_shop__KEY. */
char *plug_own_volume_name(const char *app_id, const char *key);

#endif
