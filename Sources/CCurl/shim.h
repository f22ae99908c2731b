// Typed wrappers for libcurl's variadic functions, which Swift cannot call.
#include <curl/curl.h>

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
