#include "states.h"

#define TO(state) (1u << DKR_##state)

/* clang-format off */
const struct dkr_state_info dkr_states[DKR_STATE_COUNT] = {
    [DKR_NEW] = {"new", TO(ADOPT) | TO(IMAGE) | TO(CREATE) | TO(GONE)},
    [DKR_ADOPT] = {"adopt", TO(RUNNING) | TO(EXAMINE) | TO(KILLING) | TO(DRAIN) | TO(REMOVE) | TO(GONE)},
    [DKR_IMAGE] = {"image", TO(CREATE) | TO(FIND) | TO(GONE)},
    [DKR_CREATE] = {"create", TO(IMAGE) | TO(CLASH) | TO(START) | TO(FIND) | TO(REMOVE) | TO(GONE)},
    [DKR_CLASH] = {"clash", TO(CREATE) | TO(CLEAR) | TO(FIND) | TO(REMOVE) | TO(GONE)},
    [DKR_CLEAR] = {"clear", TO(CREATE) | TO(REMOVE)},
    [DKR_START] = {"start", TO(LOOK) | TO(REMOVE)},
    [DKR_LOOK] = {"look", TO(START) | TO(HOOKS) | TO(RUNNING) | TO(EXAMINE) | TO(DRAIN) | TO(REMOVE)},
    [DKR_HOOKS] = {"hooks", TO(LOOK) | TO(REMOVE)},
    [DKR_RUNNING] = {"running", TO(EXAMINE) | TO(KILLING)},
    [DKR_EXAMINE] = {"examine", TO(RUNNING) | TO(KILLING) | TO(DRAIN) | TO(FIND) | TO(REMOVE)},
    [DKR_KILLING] = {"killing", TO(EXAMINE)},
    [DKR_DRAIN] = {"drain", TO(EXITED) | TO(REMOVE) | TO(GONE)},
    [DKR_EXITED] = {"exited", TO(REMOVE) | TO(GONE)},
    [DKR_FIND] = {"find", TO(REMOVE) | TO(GONE)},
    [DKR_REMOVE] = {"remove", TO(GONE)},
    [DKR_GONE] = {"gone", 0},
};
/* clang-format on */
