/* Loads OpenSSL when a process first uses TLS. Loading the library takes longer than most
 * CLI commands run, and a process without TLS saves two megabytes of memory.
 *
 * Files in this folder, in core/access and in lib/join include this header instead of
 * OpenSSL's headers, and call OpenSSL's functions as usual. To use another function, add
 * it to OPENSSL_SSL or OPENSSL_CRYPTO, and add a #define for it at the end of this file.
 * The linker reports a function that is missing here. */
#ifndef MU_TLS_OPENSSL_LIBRARY_H
#define MU_TLS_OPENSSL_LIBRARY_H

#include <openssl/err.h>
#include <openssl/hmac.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/provider.h>
#include <openssl/rand.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <muster/error.h>

/* clang-format off */
#define OPENSSL_SSL(X) \
    X(SSL_CTX_ctrl) \
    X(SSL_CTX_free) \
    X(SSL_CTX_new) \
    X(SSL_CTX_set1_cert_store) \
    X(SSL_CTX_set_cipher_list) \
    X(SSL_CTX_set_num_tickets) \
    X(SSL_CTX_set_options) \
    X(SSL_CTX_set_session_id_context) \
    X(SSL_CTX_set_verify) \
    X(SSL_CTX_use_cert_and_key) \
    X(SSL_ctrl) \
    X(SSL_do_handshake) \
    X(SSL_free) \
    X(SSL_get0_param) \
    X(SSL_get_error) \
    X(SSL_get_ex_data) \
    X(SSL_get_ex_data_X509_STORE_CTX_idx) \
    X(SSL_get_verify_mode) \
    X(SSL_new) \
    X(SSL_read) \
    X(SSL_set_accept_state) \
    X(SSL_set_bio) \
    X(SSL_set_connect_state) \
    X(SSL_set_ex_data) \
    X(SSL_set_verify) \
    X(SSL_shutdown) \
    X(SSL_write) \
    X(TLS_client_method) \
    X(TLS_server_method)
#define OPENSSL_CRYPTO(X) \
    X(ASN1_INTEGER_set_uint64) \
    X(ASN1_STRING_get0_data) \
    X(ASN1_STRING_length) \
    X(ASN1_TIME_to_tm) \
    X(BIO_clear_flags) \
    X(BIO_ctrl) \
    X(BIO_free) \
    X(BIO_get_data) \
    X(BIO_meth_free) \
    X(BIO_meth_new) \
    X(BIO_meth_set_ctrl) \
    X(BIO_meth_set_read) \
    X(BIO_meth_set_write) \
    X(BIO_new) \
    X(BIO_new_mem_buf) \
    X(BIO_s_mem) \
    X(BIO_set_data) \
    X(BIO_set_flags) \
    X(BIO_set_init) \
    X(CRYPTO_memcmp) \
    X(ERR_clear_error) \
    X(ERR_get_error) \
    X(ERR_reason_error_string) \
    X(EVP_Digest) \
    X(EVP_PKEY_Q_keygen) \
    X(EVP_PKEY_free) \
    X(EVP_md5) \
    X(EVP_sha256) \
    X(GENERAL_NAMES_free) \
    X(HMAC) \
    X(OPENSSL_cleanse) \
    X(OPENSSL_sk_new_null) \
    X(OPENSSL_sk_num) \
    X(OPENSSL_sk_pop_free) \
    X(OPENSSL_sk_push) \
    X(OPENSSL_sk_value) \
    X(OSSL_PROVIDER_try_load) \
    X(OSSL_PROVIDER_unload) \
    X(PEM_read_bio_PUBKEY) \
    X(PEM_read_bio_PrivateKey) \
    X(PEM_read_bio_X509) \
    X(PEM_read_bio_X509_AUX) \
    X(PEM_write_bio_PUBKEY) \
    X(PEM_write_bio_PrivateKey) \
    X(PEM_write_bio_X509) \
    X(PKCS12_free) \
    X(PKCS12_parse) \
    X(RAND_bytes) \
    X(X509V3_EXT_conf_nid) \
    X(X509V3_set_ctx) \
    X(X509_EXTENSION_free) \
    X(X509_NAME_add_entry_by_txt) \
    X(X509_NAME_get_text_by_NID) \
    X(X509_STORE_CTX_free) \
    X(X509_STORE_CTX_get0_cert) \
    X(X509_STORE_CTX_get0_chain) \
    X(X509_STORE_CTX_get_current_cert) \
    X(X509_STORE_CTX_get_error) \
    X(X509_STORE_CTX_get_ex_data) \
    X(X509_STORE_CTX_init) \
    X(X509_STORE_CTX_new) \
    X(X509_STORE_free) \
    X(X509_STORE_load_file) \
    X(X509_STORE_load_path) \
    X(X509_STORE_new) \
    X(X509_STORE_set_default_paths) \
    X(X509_VERIFY_PARAM_set1_host) \
    X(X509_VERIFY_PARAM_set1_ip_asc) \
    X(X509_VERIFY_PARAM_set_hostflags) \
    X(X509_add_ext) \
    X(X509_check_host) \
    X(X509_check_ip_asc) \
    X(X509_check_private_key) \
    X(X509_cmp_time) \
    X(X509_digest) \
    X(X509_free) \
    X(X509_get0_notAfter) \
    X(X509_get0_notBefore) \
    X(X509_get_ext_d2i) \
    X(X509_get_serialNumber) \
    X(X509_get_subject_name) \
    X(X509_getm_notAfter) \
    X(X509_getm_notBefore) \
    X(X509_gmtime_adj) \
    X(X509_new) \
    X(X509_set_issuer_name) \
    X(X509_set_pubkey) \
    X(X509_set_version) \
    X(X509_sign) \
    X(X509_time_adj_ex) \
    X(X509_verify_cert) \
    X(X509_verify_cert_error_string) \
    X(d2i_PKCS12)
/* clang-format on */

/* NOLINTNEXTLINE(bugprone-macro-parentheses): a member's name needs no parentheses */
#define OPENSSL_POINTER(name) __typeof__(&name) name;
struct openssl_library {
    OPENSSL_SSL(OPENSSL_POINTER)
    OPENSSL_CRYPTO(OPENSSL_POINTER)
};
#undef OPENSSL_POINTER

/* Written once, by openssl_library_start(). */
extern struct openssl_library openssl_library;

/* Call this before any function of OpenSSL. It may be called again. Main thread.
 * MU_E_UNAVAILABLE: the library is missing, and err has the loader's message. */
MU_NODISCARD int openssl_library_start(struct mu_error *err);

#ifndef OPENSSL_LIBRARY_ONLY_TYPES
#define SSL_CTX_ctrl openssl_library.SSL_CTX_ctrl
#define SSL_CTX_free openssl_library.SSL_CTX_free
#define SSL_CTX_new openssl_library.SSL_CTX_new
#define SSL_CTX_set1_cert_store openssl_library.SSL_CTX_set1_cert_store
#define SSL_CTX_set_cipher_list openssl_library.SSL_CTX_set_cipher_list
#define SSL_CTX_set_num_tickets openssl_library.SSL_CTX_set_num_tickets
#define SSL_CTX_set_options openssl_library.SSL_CTX_set_options
#define SSL_CTX_set_session_id_context openssl_library.SSL_CTX_set_session_id_context
#define SSL_CTX_set_verify openssl_library.SSL_CTX_set_verify
#define SSL_CTX_use_cert_and_key openssl_library.SSL_CTX_use_cert_and_key
#define SSL_ctrl openssl_library.SSL_ctrl
#define SSL_do_handshake openssl_library.SSL_do_handshake
#define SSL_free openssl_library.SSL_free
#define SSL_get0_param openssl_library.SSL_get0_param
#define SSL_get_error openssl_library.SSL_get_error
#define SSL_get_ex_data openssl_library.SSL_get_ex_data
#define SSL_get_ex_data_X509_STORE_CTX_idx                                               \
    openssl_library.SSL_get_ex_data_X509_STORE_CTX_idx
#define SSL_get_verify_mode openssl_library.SSL_get_verify_mode
#define SSL_new openssl_library.SSL_new
#define SSL_read openssl_library.SSL_read
#define SSL_set_accept_state openssl_library.SSL_set_accept_state
#define SSL_set_bio openssl_library.SSL_set_bio
#define SSL_set_connect_state openssl_library.SSL_set_connect_state
#define SSL_set_ex_data openssl_library.SSL_set_ex_data
#define SSL_set_verify openssl_library.SSL_set_verify
#define SSL_shutdown openssl_library.SSL_shutdown
#define SSL_write openssl_library.SSL_write
#define TLS_client_method openssl_library.TLS_client_method
#define TLS_server_method openssl_library.TLS_server_method
#define ASN1_INTEGER_set_uint64 openssl_library.ASN1_INTEGER_set_uint64
#define ASN1_STRING_get0_data openssl_library.ASN1_STRING_get0_data
#define ASN1_STRING_length openssl_library.ASN1_STRING_length
#define ASN1_TIME_to_tm openssl_library.ASN1_TIME_to_tm
#define BIO_clear_flags openssl_library.BIO_clear_flags
#define BIO_ctrl openssl_library.BIO_ctrl
#define BIO_free openssl_library.BIO_free
#define BIO_get_data openssl_library.BIO_get_data
#define BIO_meth_free openssl_library.BIO_meth_free
#define BIO_meth_new openssl_library.BIO_meth_new
#define BIO_meth_set_ctrl openssl_library.BIO_meth_set_ctrl
#define BIO_meth_set_read openssl_library.BIO_meth_set_read
#define BIO_meth_set_write openssl_library.BIO_meth_set_write
#define BIO_new openssl_library.BIO_new
#define BIO_new_mem_buf openssl_library.BIO_new_mem_buf
#define BIO_s_mem openssl_library.BIO_s_mem
#define BIO_set_data openssl_library.BIO_set_data
#define BIO_set_flags openssl_library.BIO_set_flags
#define BIO_set_init openssl_library.BIO_set_init
#define CRYPTO_memcmp openssl_library.CRYPTO_memcmp
#define ERR_clear_error openssl_library.ERR_clear_error
#define ERR_get_error openssl_library.ERR_get_error
#define ERR_reason_error_string openssl_library.ERR_reason_error_string
#define EVP_Digest openssl_library.EVP_Digest
#define EVP_PKEY_Q_keygen openssl_library.EVP_PKEY_Q_keygen
#define EVP_PKEY_free openssl_library.EVP_PKEY_free
#define EVP_md5 openssl_library.EVP_md5
#define EVP_sha256 openssl_library.EVP_sha256
#define GENERAL_NAMES_free openssl_library.GENERAL_NAMES_free
#define HMAC openssl_library.HMAC
#define OPENSSL_cleanse openssl_library.OPENSSL_cleanse
#define OPENSSL_sk_new_null openssl_library.OPENSSL_sk_new_null
#define OPENSSL_sk_num openssl_library.OPENSSL_sk_num
#define OPENSSL_sk_pop_free openssl_library.OPENSSL_sk_pop_free
#define OPENSSL_sk_push openssl_library.OPENSSL_sk_push
#define OPENSSL_sk_value openssl_library.OPENSSL_sk_value
#define OSSL_PROVIDER_try_load openssl_library.OSSL_PROVIDER_try_load
#define OSSL_PROVIDER_unload openssl_library.OSSL_PROVIDER_unload
#define PEM_read_bio_PUBKEY openssl_library.PEM_read_bio_PUBKEY
#define PEM_read_bio_PrivateKey openssl_library.PEM_read_bio_PrivateKey
#define PEM_read_bio_X509 openssl_library.PEM_read_bio_X509
#define PEM_read_bio_X509_AUX openssl_library.PEM_read_bio_X509_AUX
#define PEM_write_bio_PUBKEY openssl_library.PEM_write_bio_PUBKEY
#define PEM_write_bio_PrivateKey openssl_library.PEM_write_bio_PrivateKey
#define PEM_write_bio_X509 openssl_library.PEM_write_bio_X509
#define PKCS12_free openssl_library.PKCS12_free
#define PKCS12_parse openssl_library.PKCS12_parse
#define RAND_bytes openssl_library.RAND_bytes
#define X509V3_EXT_conf_nid openssl_library.X509V3_EXT_conf_nid
#define X509V3_set_ctx openssl_library.X509V3_set_ctx
#define X509_EXTENSION_free openssl_library.X509_EXTENSION_free
#define X509_NAME_add_entry_by_txt openssl_library.X509_NAME_add_entry_by_txt
#define X509_NAME_get_text_by_NID openssl_library.X509_NAME_get_text_by_NID
#define X509_STORE_CTX_free openssl_library.X509_STORE_CTX_free
#define X509_STORE_CTX_get0_cert openssl_library.X509_STORE_CTX_get0_cert
#define X509_STORE_CTX_get0_chain openssl_library.X509_STORE_CTX_get0_chain
#define X509_STORE_CTX_get_current_cert openssl_library.X509_STORE_CTX_get_current_cert
#define X509_STORE_CTX_get_error openssl_library.X509_STORE_CTX_get_error
#define X509_STORE_CTX_get_ex_data openssl_library.X509_STORE_CTX_get_ex_data
#define X509_STORE_CTX_init openssl_library.X509_STORE_CTX_init
#define X509_STORE_CTX_new openssl_library.X509_STORE_CTX_new
#define X509_STORE_free openssl_library.X509_STORE_free
#define X509_STORE_load_file openssl_library.X509_STORE_load_file
#define X509_STORE_load_path openssl_library.X509_STORE_load_path
#define X509_STORE_new openssl_library.X509_STORE_new
#define X509_STORE_set_default_paths openssl_library.X509_STORE_set_default_paths
#define X509_VERIFY_PARAM_set1_host openssl_library.X509_VERIFY_PARAM_set1_host
#define X509_VERIFY_PARAM_set1_ip_asc openssl_library.X509_VERIFY_PARAM_set1_ip_asc
#define X509_VERIFY_PARAM_set_hostflags openssl_library.X509_VERIFY_PARAM_set_hostflags
#define X509_add_ext openssl_library.X509_add_ext
#define X509_check_host openssl_library.X509_check_host
#define X509_check_ip_asc openssl_library.X509_check_ip_asc
#define X509_check_private_key openssl_library.X509_check_private_key
#define X509_cmp_time openssl_library.X509_cmp_time
#define X509_digest openssl_library.X509_digest
#define X509_free openssl_library.X509_free
#define X509_get0_notAfter openssl_library.X509_get0_notAfter
#define X509_get0_notBefore openssl_library.X509_get0_notBefore
#define X509_get_ext_d2i openssl_library.X509_get_ext_d2i
#define X509_get_serialNumber openssl_library.X509_get_serialNumber
#define X509_get_subject_name openssl_library.X509_get_subject_name
#define X509_getm_notAfter openssl_library.X509_getm_notAfter
#define X509_getm_notBefore openssl_library.X509_getm_notBefore
#define X509_gmtime_adj openssl_library.X509_gmtime_adj
#define X509_new openssl_library.X509_new
#define X509_set_issuer_name openssl_library.X509_set_issuer_name
#define X509_set_pubkey openssl_library.X509_set_pubkey
#define X509_set_version openssl_library.X509_set_version
#define X509_sign openssl_library.X509_sign
#define X509_time_adj_ex openssl_library.X509_time_adj_ex
#define X509_verify_cert openssl_library.X509_verify_cert
#define X509_verify_cert_error_string openssl_library.X509_verify_cert_error_string
#define d2i_PKCS12 openssl_library.d2i_PKCS12
#endif

#endif
