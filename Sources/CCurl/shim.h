// Typed wrappers for libcurl's variadic functions, which Swift cannot call, and its conversion of domain names.
#include <curl/curl.h>
#include <locale.h>

typedef size_t (*castle_curl_data_callback)(char *bytes, size_t size, size_t count, void *context);

static inline CURLcode castle_curl_set_long(CURL *handle, CURLoption option, long value) {
  return curl_easy_setopt(handle, option, value);
}

static inline CURLcode castle_curl_set_string(CURL *handle, CURLoption option, const char *value) {
  return curl_easy_setopt(handle, option, value);
}

static inline CURLcode castle_curl_set_pointer(CURL *handle, CURLoption option, const void *value) {
  return curl_easy_setopt(handle, option, value);
}

static inline CURLcode castle_curl_set_callback(CURL *handle, CURLoption option, castle_curl_data_callback value) {
  return curl_easy_setopt(handle, option, value);
}

static inline CURLcode castle_curl_set_progress(CURL *handle, curl_xferinfo_callback value) {
  return curl_easy_setopt(handle, CURLOPT_XFERINFOFUNCTION, value);
}

static inline CURLcode castle_curl_set_prerequest(CURL *handle, curl_prereq_callback value) {
  return curl_easy_setopt(handle, CURLOPT_PREREQFUNCTION, value);
}

static inline CURLcode castle_curl_get_long(CURL *handle, CURLINFO info, long *value) {
  return curl_easy_getinfo(handle, info, value);
}

// Returns the IDNA form of a host name in UTF-8, or NULL. Free it with curl_free.
static inline char *castle_curl_ascii_host(const char *name) {
  // libcurl reads the name in the encoding of the thread's locale.
  locale_t utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
  if (!utf8) return NULL;
  locale_t previous = uselocale(utf8);
  char *host = NULL;
  CURLU *url = curl_url();
  if (url && !curl_url_set(url, CURLUPART_HOST, name, 0)) curl_url_get(url, CURLUPART_HOST, &host, CURLU_PUNYCODE);
  curl_url_cleanup(url);
  uselocale(previous);
  freelocale(utf8);
  return host;
}
