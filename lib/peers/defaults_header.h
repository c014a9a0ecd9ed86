/* A client of POST /muster/apply asks for the defaults `quickFailover` and `keepSpread`
 * with this header. It is no parameter, because older masters refuse unknown ones. */
#ifndef PLUG_DEFAULTS_HEADER_H
#define PLUG_DEFAULTS_HEADER_H

#define PLUG_DEFAULTS_HEADER "Muster-Defaults"

#endif
