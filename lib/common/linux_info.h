/* What an app asks for in `container.linuxInfo`. These settings are sent to the agent in
 * the container's parameters, under the keys below. The native containerizer reads them
 * from the parameters. The names in a list are separated by commas. */
#ifndef PLUG_LINUX_INFO_H
#define PLUG_LINUX_INFO_H

#define PLUG_EFFECTIVE_CAPABILITIES "effective_capabilities"
#define PLUG_BOUNDING_CAPABILITIES "bounding_capabilities"
#define PLUG_SECCOMP_PROFILE "seccomp_profile" /* name of a file on the agent's host */
#define PLUG_SECCOMP_UNCONFINED "seccomp_unconfined" /* "true": no profile */

#endif
