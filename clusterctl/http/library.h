// Includes cpp-httplib with this project's settings. Only this room has its header.
#pragma once

#include <openssl/ssl.h>
#include <sys/socket.h>

#include "http/intake.h"

#define CPPHTTPLIB_OPENSSL_SUPPORT
// An idle connection would otherwise wake up 100 times a second. The engine stops it by its socket.
#define CPPHTTPLIB_KEEPALIVE_TIMEOUT_CHECK_INTERVAL_USECOND 30'000'000
#define CPPHTTPLIB_LISTEN_BACKLOG 4096
// One field, such as a cookie, may fill the whole head.
#define CPPHTTPLIB_MAX_LINE_LENGTH 65536
// Since a field is one line, this limits only the extensions of all chunks of a body together.
#define CPPHTTPLIB_HEADER_MAX_LENGTH 1048576

// The library limits each field but not their sum, and calls no handler before the head is
// complete. So its reads go through the Intake, which counts them.
#define recv clusterctl::http::read_plain
#define SSL_read clusterctl::http::read_tls
#define SSL_peek clusterctl::http::peek_tls
#include <httplib.h>
#undef recv
#undef SSL_read
#undef SSL_peek
