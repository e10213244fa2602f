#include "ddc/certificates.h"

#include <arpa/inet.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>

#include <array>
#include <cstdint>
#include <cstdio>
#include <memory>

#include "ddc/log.h"

namespace ddc {
namespace {

using Bio = std::unique_ptr<BIO, decltype(&BIO_free)>;
using Key = std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)>;
using Certificate = std::unique_ptr<X509, decltype(&X509_free)>;

constexpr long kHour = 3600;
constexpr long kYears = 10L * 365 * 24 * kHour;

Bio reader(const std::string& text) {
  return {BIO_new_mem_buf(text.data(), static_cast<int>(text.size())), BIO_free};
}

template <typename Write>
std::string written(const Write& write) {
  const Bio text(BIO_new(BIO_s_mem()), BIO_free);
  write(text.get());
  char* data = nullptr;
  const long size = BIO_get_mem_data(text.get(), &data);
  return {data, static_cast<std::size_t>(size)};
}

Certificate read_certificate(const std::string& text) {
  Certificate certificate(PEM_read_bio_X509(reader(text).get(), nullptr, nullptr, nullptr),
                          X509_free);
  if (!certificate) throw Fatal("no PEM certificate where one is needed");
  return certificate;
}

Key read_key(const std::string& text) {
  Key key(PEM_read_bio_PrivateKey(reader(text).get(), nullptr, nullptr, nullptr), EVP_PKEY_free);
  if (!key) throw Fatal("no PEM private key where one is needed");
  return key;
}

void add_extension(X509* certificate, X509* issuer, int kind, const std::string& value) {
  X509V3_CTX context;
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  X509_EXTENSION* extension = X509V3_EXT_conf_nid(nullptr, &context, kind, value.c_str());
  if (extension == nullptr) throw Fatal("cannot put '" + value + "' into a certificate");
  X509_add_ext(certificate, extension, -1);
  X509_EXTENSION_free(extension);
}

Certificate blank(const std::string& name, EVP_PKEY* key) {
  Certificate certificate(X509_new(), X509_free);
  X509_set_version(certificate.get(), X509_VERSION_3);
  std::uint64_t serial = 0;
  RAND_bytes(reinterpret_cast<unsigned char*>(&serial), sizeof serial);
  ASN1_INTEGER_set_uint64(X509_get_serialNumber(certificate.get()), serial >> 1);
  X509_gmtime_adj(X509_getm_notBefore(certificate.get()), -kHour);
  X509_gmtime_adj(X509_getm_notAfter(certificate.get()), kYears);
  X509_NAME_add_entry_by_txt(X509_get_subject_name(certificate.get()), "CN", MBSTRING_UTF8,
                             reinterpret_cast<const unsigned char*>(name.c_str()), -1, -1, 0);
  X509_set_pubkey(certificate.get(), key);
  return certificate;
}

Identity finish(X509* certificate, EVP_PKEY* key, EVP_PKEY* signer) {
  if (X509_sign(certificate, signer, EVP_sha256()) == 0) throw Fatal("cannot sign a certificate");
  return {written([&](BIO* to) { PEM_write_bio_X509(to, certificate); }), written([&](BIO* to) {
            PEM_write_bio_PrivateKey(to, key, nullptr, nullptr, 0, nullptr, nullptr);
          })};
}

std::string alternative_names(const std::vector<std::string>& names) {
  std::string list;
  for (const std::string& name : names) {
    in_addr address{};
    const bool is_address = inet_pton(AF_INET, name.c_str(), &address) == 1;
    list += (list.empty() ? "" : ",") + std::string(is_address ? "IP:" : "DNS:") + name;
  }
  return list;
}

void make_leaf(X509* certificate, const Identity& authority,
               const std::vector<std::string>& names) {
  const Certificate issuer = read_certificate(authority.certificate);
  X509_set_issuer_name(certificate, X509_get_subject_name(issuer.get()));
  add_extension(certificate, issuer.get(), NID_key_usage, "critical,digitalSignature");
  add_extension(certificate, issuer.get(), NID_ext_key_usage, "serverAuth,clientAuth");
  add_extension(certificate, issuer.get(), NID_authority_key_identifier, "keyid");
  if (!names.empty()) {
    add_extension(certificate, issuer.get(), NID_subject_alt_name, alternative_names(names));
  }
}

}  // namespace

Identity new_authority(const std::string& name) {
  const Key key(EVP_EC_gen("P-256"), EVP_PKEY_free);
  const Certificate certificate = blank(name, key.get());
  X509_set_issuer_name(certificate.get(), X509_get_subject_name(certificate.get()));
  add_extension(certificate.get(), certificate.get(), NID_basic_constraints, "critical,CA:TRUE");
  add_extension(certificate.get(), certificate.get(), NID_key_usage,
                "critical,keyCertSign,cRLSign,digitalSignature");
  add_extension(certificate.get(), certificate.get(), NID_subject_key_identifier, "hash");
  return finish(certificate.get(), key.get(), key.get());
}

Identity sign(const Identity& authority, const std::string& name,
              const std::vector<std::string>& names) {
  const Key key(EVP_EC_gen("P-256"), EVP_PKEY_free);
  const Certificate certificate = blank(name, key.get());
  make_leaf(certificate.get(), authority, names);
  return finish(certificate.get(), key.get(), read_key(authority.key).get());
}

std::string sign_request(const Identity& authority, const std::string& request,
                         const Subject& subject, const std::vector<std::string>& names) {
  const std::unique_ptr<X509_REQ, decltype(&X509_REQ_free)> read(
      PEM_read_bio_X509_REQ(reader(request).get(), nullptr, nullptr, nullptr), X509_REQ_free);
  if (!read) throw Fatal("no PEM certificate request where one is needed");
  const Certificate certificate = blank(subject.name, X509_REQ_get0_pubkey(read.get()));
  for (const auto& [field, value] : {std::pair{"OU", subject.unit}, {"O", subject.organization}}) {
    X509_NAME_add_entry_by_txt(X509_get_subject_name(certificate.get()), field, MBSTRING_UTF8,
                               reinterpret_cast<const unsigned char*>(value.c_str()), -1, -1, 0);
  }
  make_leaf(certificate.get(), authority, names);
  // An engine forces no new cluster with a certificate that outlasts its root.
  constexpr long kNinetyDays = 90L * 24 * 3600;
  X509_gmtime_adj(X509_getm_notAfter(certificate.get()), kNinetyDays);
  if (X509_sign(certificate.get(), read_key(authority.key).get(), EVP_sha256()) == 0)
    throw Fatal("cannot sign a certificate");
  return written([&](BIO* to) { PEM_write_bio_X509(to, certificate.get()); });
}

std::string fingerprint(const std::string& certificate) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned int size = 0;
  X509_digest(read_certificate(certificate).get(), EVP_sha256(), digest.data(), &size);
  std::string text;
  for (unsigned int i = 0; i < size; ++i) {
    std::array<char, 4> pair{};
    std::snprintf(pair.data(), pair.size(), "%s%02X", i == 0 ? "" : ":", digest.at(i));
    text += pair.data();
  }
  return text;
}

std::string public_key(const std::string& private_key) {
  const Key key = read_key(private_key);
  return written([&](BIO* to) { PEM_write_bio_PUBKEY(to, key.get()); });
}

}  // namespace ddc
