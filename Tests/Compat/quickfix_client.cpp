// A QuickFIX client for one Castle session. Usage: quickfix_client SETTINGS_FILE
//
// Sends each line of standard input, such as "35=XLQ|6136=1|", and logs out at its end. Prints one line per event:
//
//   in MESSAGE         a message that passed validation
//   rejected MESSAGE   a Reject or ResendRequest that QuickFIX sent, or a request that the dictionary does not allow
//   sent               an input line has been passed to the session, which drops it unless it is logged on
//   logon, logout
//
// Besides QuickFIX's own settings, the file has APIKey and PrivateKeyFile, and optionally DropCopyFlag (9406),
// ResponseMode (25036), CancelOnDisconnect (8013) and ResumeAfter (26001). See docs/reference/fix-clients.md.

#include <openssl/evp.h>
#include <openssl/pem.h>
#include <quickfix/Application.h>
#include <quickfix/FileLog.h>
#include <quickfix/SSLSocketInitiator.h>
#include <quickfix/Session.h>

#include <algorithm>
#include <csignal>
#include <iostream>
#include <map>
#include <mutex>
#include <stdexcept>

namespace {

constexpr char separator = '\x01';
constexpr int resumeAfterTag = 26001, eventNumberTag = 26002;

void print(std::string line) {
  static std::mutex mutex;
  std::replace(line.begin(), line.end(), separator, '|');
  std::lock_guard<std::mutex> lock(mutex);
  std::cout << line << std::endl;
}

EVP_PKEY* readPrivateKey(const std::string& path) {
  BIO* file = BIO_new_file(path.c_str(), "r");
  EVP_PKEY* key = file ? PEM_read_bio_PrivateKey(file, nullptr, nullptr, nullptr) : nullptr;
  BIO_free(file);
  if (!key) throw std::runtime_error("cannot read a private key from " + path);
  return key;
}

// Returns the Ed25519 signature of `text` in Base64.
std::string sign(EVP_PKEY* key, const std::string& text) {
  unsigned char signature[64], encoded[89];
  size_t size = sizeof signature;
  EVP_MD_CTX* context = EVP_MD_CTX_new();
  bool isSigned =
      EVP_DigestSignInit(context, nullptr, nullptr, nullptr, key) == 1 &&
      EVP_DigestSign(context, signature, &size, reinterpret_cast<const unsigned char*>(text.data()), text.size()) == 1;
  EVP_MD_CTX_free(context);
  if (!isSigned) throw std::runtime_error("cannot sign the Logon; PrivateKeyFile must hold an Ed25519 key");
  return std::string(encoded, encoded + EVP_EncodeBlock(encoded, signature, size));
}

class Client : public FIX::NullApplication {
 public:
  explicit Client(const FIX::Dictionary& settings) : key(readPrivateKey(settings.getString("PrivateKeyFile"))) {
    logonFields = {{553, settings.getString("APIKey")}, {25035, "2"}};
    const std::map<std::string, int> optional = {
        {"DropCopyFlag", 9406}, {"ResponseMode", 25036}, {"CancelOnDisconnect", 8013}, {"ResumeAfter", resumeAfterTag}};
    for (const auto& setting : optional) {
      if (settings.has(setting.first)) logonFields[setting.second] = settings.getString(setting.first);
    }
  }

 private:
  void onLogon(const FIX::SessionID&) override { print("logon"); }
  void onLogout(const FIX::SessionID&) override { print("logout"); }

  void toAdmin(FIX::Message& message, const FIX::SessionID&) override {
    const FIX::Header& header = message.getHeader();
    const std::string type = header.getField(35);
    if (type == "2" || type == "3") print("rejected " + message.toString());
    if (type != "A") return;
    std::string payload = type;
    for (int tag : {49, 56, 34, 52}) payload += separator + header.getField(tag);
    const std::string signature = sign(key, payload);
    message.setField(95, std::to_string(signature.size()));
    message.setField(96, signature);
    for (const auto& field : logonFields) message.setField(field.first, field.second);
  }

  // While the Logon awaits its response, QuickFIX would number a request without sending it, which leaves a gap.
  void toApp(FIX::Message&, const FIX::SessionID& id) throw(FIX::DoNotSend) override {
    if (!FIX::Session::lookupSession(id)->isLoggedOn()) throw FIX::DoNotSend();
  }

  void fromAdmin(const FIX::Message& message, const FIX::SessionID&) noexcept override { receive(message); }
  void fromApp(const FIX::Message& message, const FIX::SessionID&) noexcept override { receive(message); }

  void receive(const FIX::Message& message) {
    // The next Logon, on any node, resumes after this message.
    if (message.isSetField(eventNumberTag)) logonFields[resumeAfterTag] = message.getField(eventNumberTag);
    print("in " + message.toString());
  }

  EVP_PKEY* key;
  std::map<int, std::string> logonFields;
};

void send(std::string line, const FIX::SessionID& id, const FIX::DataDictionary& dictionary) {
  std::replace(line.begin(), line.end(), '|', separator);
  try {
    // The dictionary identifies the repeating groups. The session replaces the length and the checksum.
    const std::string text = std::string("8=FIX.4.4") + separator + "9=0" + separator + line + "10=000" + separator;
    FIX::Message message(text, dictionary, false);
    dictionary.validate(message, true);
    FIX::Session::sendToTarget(message, id);
  } catch (const FIX::Exception& error) {
    print("rejected " + line + ": " + error.what());
  }
}

}  // namespace

int main(int count, char** arguments) try {
  if (count != 2) throw std::runtime_error("usage: quickfix_client SETTINGS_FILE");
  std::signal(SIGPIPE, SIG_IGN);
  const FIX::SessionSettings settings(arguments[1]);
  if (settings.size() != 1) throw std::runtime_error("the settings must have exactly one [SESSION]");
  const FIX::SessionID id = *settings.getSessions().begin();
  const FIX::DataDictionary dictionary(settings.get(id).getString("DataDictionary"));
  Client client(settings.get(id));
  FIX::MemoryStoreFactory store;
  FIX::FileLogFactory log(settings);
  FIX::SSLSocketInitiator initiator(client, store, settings, log);
  initiator.start();
  for (std::string line; std::getline(std::cin, line);) {
    send(line, id, dictionary);
    print("sent");
  }
  initiator.stop();
  return 0;
} catch (const std::exception& error) {
  std::cerr << error.what() << std::endl;
  return 1;
}
