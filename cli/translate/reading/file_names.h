/* The names under which Docker Compose finds a project's file without -f. */
#ifndef MU_CLI_TRANSLATE_FILE_NAMES_H
#define MU_CLI_TRANSLATE_FILE_NAMES_H

/* In the order of preference. */
#define CMP_FILE_NAMES                                                                   \
    "compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"

/* The name of such a file in the current directory, or NULL. */
const char *cli_compose_file_here(void);

#endif
