/* Preloaded into every program of a node. A search of the process list alone would miss short-lived processes. */
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

__attribute__((constructor)) static void log_arguments(int count, char **arguments) {
    int log = open("/var/log/arguments", O_WRONLY | O_APPEND | O_CLOEXEC);
    if (log < 0) return;

    char line[4096];
    size_t length = 0;
    for (int at = 0; at < count; at++) {
        size_t size = strlen(arguments[at]);
        if (length + size + 2 > sizeof line) {
            if (write(log, line, length) < 0 || write(log, arguments[at], size) < 0) break;
            length = 0;
            continue;
        }
        memcpy(line + length, arguments[at], size);
        length += size;
        line[length++] = ' ';
    }
    line[length++] = '\n';
    if (write(log, line, length) < 0) length = 0;
    close(log);
}
