/* Keys of the view MU_Q_HOMES that only Muster's own plugins use. Each selects homes of
 * all apps. No app has such an id, because an id begins with a slash. */
#ifndef PLUG_COMMON_HOME_KEYS_H
#define PLUG_COMMON_HOME_KEYS_H

/* No task may begin to use their volumes: see MU_CMD_HOME_HOLD. */
#define PLUG_HOMES_HELD "held"
/* Their hosts do not meet the constraints of their apps. */
#define PLUG_HOMES_MISPLACED "misplaced"

#endif
