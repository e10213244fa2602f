#include "backup/age.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <format>
#include <random>

#include "backup/age_crypto.h"
#include "backup/age_header.h"
#include "backup/age_keys.h"
#include "base/base64.h"
#include "base/process.h"
#include "base/strings.h"
#include "fakes/age_files.h"
#include "fakes/seed.h"
#include "fakes/temp_dir.h"

namespace clusterctl::backup {
namespace {

using fakes::age_decrypt;
using fakes::age_encrypt;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

// This pair is the example of the format's specification. Its secret is 32 times the byte 0x42.
constexpr const char* kIdentity =
    "AGE-SECRET-KEY-1GFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPQ4EGAEX";
constexpr const char* kRecipient = "age1zvkyg2lqzraa2lnjvqej32nkuu0ues2s82hzrye869xeexvn73equnujwj";
constexpr const char* kOtherRecipient =
    "age1hm4jw2xk4z3td9fagz99hy905k3w3uw8kx4gh87qduxx3pumtpgsvlv0ms";
constexpr const char* kZeroRecipient =
    "age1qqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqq5cu47z";
constexpr size_t kChunk = 65536, kSealed = kChunk + 16;

std::string noise(size_t size) {
  std::minstd_rand random(size + 1);
  std::string out(size, '\0');
  for (char& c : out) c = static_cast<char>(random() >> 8);
  return out;
}

template <typename T>
std::string refusal(const Result<T>& result) {
  return result ? "accepted" : result.error().reason + ": " + result.error().message;
}

class AgeTest : public testing::Test {
 protected:
  std::string encrypted(const std::string& clear, const AgeLock& lock = {{kRecipient}, ""}) {
    EXPECT_EQ(refusal(age_encrypt(clear, dir_.path() / "sealed", lock)), "accepted");
    return dir_.read("sealed");
  }

  // Returns the clear text or the refusal.
  std::string decrypted(const std::string& sealed, const AgeKeys& keys = {kIdentity, ""}) {
    const auto clear = age_decrypt(dir_.write("given", sealed), keys);
    return clear ? *clear : refusal(clear);
  }

  void run_age(std::vector<std::string> arguments) {
    arguments.insert(arguments.begin(), "/usr/bin/age");
    ProcessSpec spec;
    spec.argv = arguments;
    spec.cwd = dir_.path();
    const auto done = run_process(spec, std::chrono::minutes(2));
    ASSERT_TRUE(done && done->status.ok()) << (done ? done->text : done.error().message);
  }

  TempDir dir_;
};

TEST_F(AgeTest, TheProgramAgeAgreesAroundTheBordersOfChunks) {
  if (!fs::exists("/usr/bin/age")) GTEST_SKIP() << "age is not installed; run scripts/setup";
  dir_.write("key", kIdentity);
  for (const size_t size : {size_t{0}, size_t{1}, kChunk - 1, kChunk, kChunk + 1, 2 * kChunk - 1,
                            2 * kChunk, 2 * kChunk + 1}) {
    const std::string clear = noise(size);
    encrypted(clear, {{kOtherRecipient, kRecipient}, ""});
    const std::string ours = std::format("ours{}", size), theirs = std::format("theirs{}", size);
    run_age({"-d", "-i", "key", "-o", ours, "sealed"});
    EXPECT_TRUE(dir_.read(ours) == clear) << size;
    run_age({"-r", kOtherRecipient, "-r", kRecipient, "-o", theirs, dir_.write("clear", clear)});
    EXPECT_TRUE(decrypted(dir_.read(theirs)) == clear) << size;
    EXPECT_EQ(AgeReader::open(dir_.path() / theirs, {kIdentity, ""})->size(), size);
  }
}

TEST_F(AgeTest, TheProgramAgeAgreesWhenTheCounterNeedsTwoBytes) {
  if (!fs::exists("/usr/bin/age")) GTEST_SKIP() << "age is not installed; run scripts/setup";
  dir_.write("key", kIdentity);
  encrypted(std::string(257 * kChunk, 'x'));
  run_age({"-d", "-i", "key", "-o", "opened", "sealed"});
  EXPECT_EQ(fs::file_size(dir_.path() / "opened"), 257 * kChunk);
}

TEST_F(AgeTest, EncryptedFilesAreRecognisedAndNeverTheSameTwice) {
  EXPECT_NE(encrypted("text"), encrypted("text"));
  const fs::path sealed = dir_.path() / "sealed", opened = dir_.write("opened", "text");
  EXPECT_EQ(age_decrypt(sealed, {kIdentity, "an unused passphrase"}).value(), "text");
  EXPECT_TRUE(is_age_file(sealed));
  EXPECT_FALSE(age_needs_passphrase(sealed).value());
  for (const fs::path& other : {opened, dir_.path(), dir_.path() / "missing"})
    EXPECT_FALSE(is_age_file(other));
}

TEST_F(AgeTest, NothingIsWrittenWithoutAValidLock) {
  for (const AgeLock& lock : {AgeLock{}, AgeLock{{kRecipient, ""}, "passphrase"}}) {
    EXPECT_THAT(refusal(age_encrypt("x", dir_.path() / "sealed", lock)),
                HasSubstr("bad_recipient"));
    EXPECT_EQ(dir_.read("sealed"), "");
  }
}

TEST_F(AgeTest, AWrongOrMissingKeyIsNamed) {
  const std::string sealed = encrypted("text", {{kOtherRecipient}, ""});
  EXPECT_THAT(decrypted(sealed), HasSubstr("wrong_key: the identity does not open"));
  EXPECT_THAT(decrypted(sealed, {"", "passphrase"}), HasSubstr("is encrypted to a public key"));
  EXPECT_THAT(decrypted(sealed, {kRecipient, ""}), HasSubstr("this is a public key"));
}

TEST_F(AgeTest, EachCutAndEachChangedByteIsRefused) {
  const std::string sealed = encrypted("text");
  for (size_t at = 0; at < sealed.size(); ++at) {
    if (at >= 20) {
      EXPECT_THAT(decrypted(sealed.substr(0, at)), HasSubstr("it is cut off")) << at;
    }
    std::string changed = sealed;
    changed[at] ^= 1;
    EXPECT_THAT(decrypted(changed), testing::ContainsRegex("^(damaged|wrong_key|foreign_file): "));
  }
}

TEST_F(AgeTest, ChunksCannotBeDroppedMovedOrAdded) {
  const std::string sealed = encrypted(noise(3 * kChunk));
  const std::string head = sealed.substr(0, sealed.size() - 3 * kSealed);
  const auto chunk = [&](size_t i) { return sealed.substr(head.size() + i * kSealed, kSealed); };
  EXPECT_THAT(decrypted(head + chunk(0) + chunk(1)), HasSubstr("it is cut off"));
  EXPECT_THAT(decrypted(head + chunk(0) + chunk(2)), HasSubstr("damaged"));
  EXPECT_THAT(decrypted(head + chunk(1) + chunk(0) + chunk(2)), HasSubstr("content was changed"));
  EXPECT_THAT(decrypted(sealed + "\n"), HasSubstr("its end was changed"));
  EXPECT_THAT(decrypted(sealed + chunk(2)), HasSubstr("damaged"));
}

TEST_F(AgeTest, OtherFormsAreNamed) {
  const std::string version = "age-encryption.org/v1";
  const std::string armored = "\n-----BEGIN AGE ENCRYPTED FILE-----\nYWdl\n";
  EXPECT_TRUE(is_age_file(dir_.write("armored", armored)));
  EXPECT_THAT(decrypted(armored), HasSubstr("armored text form"));
  EXPECT_THAT(decrypted(""), HasSubstr("is not encrypted with age"));
  EXPECT_THAT(decrypted("age-encryption.org/v2\n"), HasSubstr("has a version"));
  EXPECT_THAT(decrypted(version + "\r\n"), HasSubstr("copied as text"));
  EXPECT_THAT(decrypted(version + "\n-> " + std::string(70000, 'x')), HasSubstr("longer than 64"));
}

// Returns a file of "text" whose stanza claims `work_factor`, but was made with the cheap factor 2.
std::string with_passphrase(const std::string& work_factor, std::vector<age::Stanza> others = {}) {
  const std::string file_key(16, 'k'), salt(16, 's'), nonce(16, 'n');
  const auto key = age::scrypt("open sesame", "age-encryption.org/v1/scrypt" + salt, 2);
  others.push_back({{"scrypt", base64_encode(salt), work_factor}, *age::seal(*key, {}, file_key)});
  const auto mac =
      age::hmac_sha256(*age::hkdf_sha256(file_key, "", "header"), age::header_before_mac(others));
  return age::header_text(others, *mac) + nonce +
         *age::seal(*age::hkdf_sha256(file_key, nonce, "payload"), {0, true}, "text");
}

// tests/api/test_backup_encrypted.py compares passphrases with the program, at their real cost.
TEST_F(AgeTest, APassphraseHasABoundedCostAndStandsAlone) {
  const AgeKeys right{"", "open sesame"};
  EXPECT_EQ(decrypted(with_passphrase("2"), right), "text");
  EXPECT_TRUE(age_needs_passphrase(dir_.path() / "given").value());
  EXPECT_THAT(decrypted(with_passphrase("2"), {"", "open sesame "}), HasSubstr("wrong_key"));
  EXPECT_THAT(decrypted(with_passphrase("2")), HasSubstr("is encrypted with a passphrase"));
  EXPECT_THAT(decrypted(with_passphrase("21"), right), HasSubstr("factor 21, and the limit is 20"));
  for (const char* bad : {"0", "02", "-2", "+2", "2x", "99999999999999999999"})
    EXPECT_THAT(decrypted(with_passphrase(bad), right), HasSubstr("header cannot be read")) << bad;
  EXPECT_THAT(decrypted(with_passphrase("2", {{{"other"}, ""}}), right), HasSubstr("damaged"));
}

TEST_F(AgeTest, AnAddedStanzaBreaksTheMac) {
  std::string sealed = encrypted("text");
  EXPECT_THAT(decrypted(sealed.insert(sealed.find("-> "), "-> other x\n\n")),
              HasSubstr("its header was changed"));
}

TEST(AgeHeader, AcceptsOnlyWhatItWouldWrite) {
  const std::vector<age::Stanza> stanzas{
      {{"a", "b"}, ""}, {{"c"}, noise(47)}, {{"d"}, noise(48)}, {{"e"}, noise(49)}};
  const std::string good = age::header_text(stanzas, noise(32));
  EXPECT_EQ(age::parse_header(good + "payload", "f").value().stanzas, stanzas);
  std::mt19937 random(fakes::seed(1));
  const std::vector<std::string> pieces{"", " ", "\n", "\r", "=", "A", "/", "-> ", "--- ", "\xff"};
  int accepted = 0;
  for (int round = 0; round < 3000; ++round) {
    std::string text = good;
    for (int edits = 1 + round % 3; edits > 0; --edits) {
      const size_t at = random() % text.size(), removed = random() % 3;
      text.replace(at, removed, pieces[random() % pieces.size()]);
    }
    const auto header = age::parse_header(text, "f");
    if (!header) continue;
    ++accepted;
    ASSERT_EQ(age::header_text(header->stanzas, header->mac), text.substr(0, header->size));
  }
  EXPECT_GT(accepted, 50);
}

TEST(AgeKeyFiles, MistakenRecipientsAreExplainedAndNotRepeated) {
  const std::string good = kRecipient;
  EXPECT_TRUE(check_age_recipient(" " + good + "\n"));
  const std::vector<std::pair<std::string, std::string>> cases{
      {kIdentity, "is a secret key"},   {"ssh-ed25519 AAAA", "is an SSH key"},
      {good.substr(0, 61), "mistyped"}, {good.substr(0, 61) + "q", "mistyped"},
      {kZeroRecipient, "not a plain"},  {"hunter2", "does not begin with age1"}};
  for (const auto& [text, words] : cases) {
    EXPECT_THAT(refusal(check_age_recipient(text)), HasSubstr(words));
    EXPECT_THAT(check_age_recipient(text).error().line(), Not(HasSubstr(text)));
  }
}

TEST(AgeKeyFiles, AreReadAsEditorsSaveThem) {
  const std::string identity = kIdentity, recipient = kRecipient, secret(32, 0x42);
  EXPECT_THAT(age::parse_identity_file(
                  "\xef\xbb\xbf# a\r\n\r\n " + identity + " \r\n" + lower(identity), "f")
                  .value(),
              ElementsAre(secret, secret));
  EXPECT_THAT(age::parse_recipients_file(recipient + " # Ann\r\n", "f").value(),
              ElementsAre(recipient));
  EXPECT_EQ(refusal(age::parse_identity_file("# a\n" + identity.substr(0, 70), "f")),
            "bad_identity: f:2: the secret key is mistyped or incomplete");
  EXPECT_EQ(refusal(age::parse_recipients_file("# a\n", "f")), "bad_recipient: f holds no key");
}

TEST(AgeKeyFiles, KeysOfOtherKindsAreSkippedOnlyBesideAPlainIdentity) {
  const std::string others = "AGE-SECRET-KEY-PQ-1QQQQ\nAGE-PLUGIN-YUBIKEY-1QQQQ\n";
  EXPECT_THAT(age::parse_identity_file(others + kIdentity, "f").value(),
              ElementsAre(std::string(32, 0x42)));
  EXPECT_EQ(refusal(age::parse_identity_file(others, "f")),
            "bad_identity: f:2: the key needs a plugin or a newer age");
  EXPECT_FALSE(age::parse_recipients_file(others + kRecipient, "f"));
  EXPECT_FALSE(age::parse_recipients_file(std::string("age1pq1qqqq\n") + kRecipient, "f"));
}

TEST(AgeKeyFiles, APassphraseKeepsItsSpacesAndLosesItsLineEnd) {
  for (const char* text : {" a #b ", " a #b \n", "\xef\xbb\xbf a #b \r\n\r\n"})
    EXPECT_EQ(age::parse_passphrase_file(text, "f").value(), " a #b ");
  for (const char* text : {"", " \n", "a\nb\n", "gr\xfc\xdf"})
    EXPECT_THAT(refusal(age::parse_passphrase_file(text, "f")), HasSubstr("bad_passphrase"));
}

}  // namespace
}  // namespace clusterctl::backup
