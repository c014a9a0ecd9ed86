/* See file_names.h. */
#include "cli/translate/reading/file_names.h"

#include <unistd.h>

#include "base/alloc.h"

const char *cli_compose_file_here(void)
{
    static const char *const names[] = {CMP_FILE_NAMES};
    for (size_t i = 0; i < MU_COUNT_OF(names); i++) {
        if (access(names[i], F_OK) == 0) {
            return names[i];
        }
    }
    return NULL;
}
