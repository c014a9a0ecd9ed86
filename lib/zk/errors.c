/* See errors.h. */
#include "errors.h"

#include "protocol.h"

bool zks_is_unknown(int rc)
{
    /* The caller has to find out whether ZooKeeper has carried out the request, or repeat
     * it in a way that does no harm. */
    switch (rc) {
    case ZCONNECTIONLOSS:
    case ZOPERATIONTIMEOUT:
    case ZSESSIONEXPIRED:
    /* The client has moved to another server while the request was on its way to the old
     * server. */
    case ZSESSIONMOVED:
    case ZINVALIDSTATE:
    case ZCLOSING:
        return true;
    default:
        return false;
    }
}

const char *zks_error_text(int rc)
{
    switch (rc) {
    case ZOK:
        return "no error";
    case ZCONNECTIONLOSS:
        return "the connection to ZooKeeper was lost";
    case ZOPERATIONTIMEOUT:
        return "ZooKeeper did not answer in time";
    case ZSESSIONEXPIRED:
        return "the ZooKeeper session has ended";
    case ZSESSIONMOVED:
        return "the ZooKeeper session has moved to another server";
    case ZCLOSING:
        return "the ZooKeeper session is being closed";
    case ZINVALIDSTATE:
        return "there is no ZooKeeper session at present";
    case ZNONODE:
        return "no such node";
    case ZNODEEXISTS:
        return "the node exists already";
    case ZBADVERSION:
        return "the node has another version";
    case ZNOAUTH:
        return "ZooKeeper denies access (the node belongs to another user)";
    case ZAUTHFAILED:
        return "ZooKeeper refuses the credentials";
    case ZNOTEMPTY:
        return "the node has children";
    case ZNOCHILDRENFOREPHEMERALS:
        return "the parent node belongs to a session, so it cannot have children";
    case ZINVALIDACL:
        return "ZooKeeper refuses the access list (it does not know the user)";
    case ZBADARGUMENTS:
        return "ZooKeeper refuses the path or the data as invalid";
    case ZUNIMPLEMENTED:
        return "this version of ZooKeeper does not support the operation";
    case ZSESSIONCLOSEDREQUIRESSASLAUTH:
        return "ZooKeeper requires SASL authentication, which Muster does not support";
    case ZQUOTAEXCEEDED:
        return "the path's quota in ZooKeeper is exceeded";
    case ZTHROTTLEDOP:
        return "ZooKeeper is overloaded";
    default:
        return "ZooKeeper refuses the request with an unknown error";
    }
}
