/* See replaced_code.h. */
#include "kit/replaced_code.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

/* proc(5): "ADDRESSES r-xp OFFSET DEVICE INODE PATH (deleted)". This changes the line. */
static bool is_replaced_mapping(char *line)
{
    char *path = strchr(line, '/');
    char *mark = path != NULL ? strstr(path, " (deleted)\n") : NULL;
    if (mark == NULL || strstr(line, " r-xp ") == NULL) {
        return false;
    }
    *mark = '\0';
    /* Without a successor, a new process might not start. A memfd never has one. */
    struct stat st;
    return stat(path, &st) == 0 && S_ISREG(st.st_mode);
}

bool plug_runs_replaced_code(int pid)
{
    char path[32];
    (void)snprintf(path, sizeof(path), "/proc/%d/maps", pid); /* fits */
    FILE *maps = fopen(path, "re");
    if (maps == NULL) {
        return false;
    }
    char *line = NULL;
    size_t size = 0;
    bool is_replaced = false;
    while (!is_replaced && getline(&line, &size, maps) > 0) {
        is_replaced = is_replaced_mapping(line);
    }
    free(line);
    (void)fclose(maps); /* it was only read */
    return is_replaced;
}
