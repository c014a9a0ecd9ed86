/* See rollback.h. */
#include "verdict/rollback.h"

size_t mst_restored_version(const struct mst_version *v, size_t count, size_t index)
{
    if (index == 0 || v[index - 1].configuration == v[index].configuration) {
        return count;
    }
    for (size_t i = index; i-- > 0;) {
        if (v[i].configuration == v[index].configuration && v[i].is_known_good) {
            return i;
        }
    }
    return count;
}

size_t mst_rollback_version(const struct mst_version *v, size_t count)
{
    for (size_t i = count; i-- > 0;) {
        const struct mst_version *current = &v[count - 1];
        if (v[i].configuration != current->configuration && v[i].is_known_good) {
            return i;
        }
        size_t restored = mst_restored_version(v, count, i);
        i = restored < count ? restored + 1 : i;
    }
    return count;
}
