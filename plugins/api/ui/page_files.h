/* The files of the web page. build-page.sh generates the table while Muster is built. */
#ifndef UI_PAGE_FILES_H
#define UI_PAGE_FILES_H

#include <stddef.h>

struct page_file {
    const char *name, *type;
    const char *etag; /* with its quotation marks */
    const unsigned char *data;
    size_t len;
    const unsigned char *gzip; /* `data`, compressed */
    size_t gzip_len;
};

/* The first entry is index.html. An entry whose name is NULL ends the table. */
extern const struct page_file page_files[];

#endif
