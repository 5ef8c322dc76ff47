// What the cases need and busybox cannot do. The name of the program chooses the tool.
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/un.h>
#include <unistd.h>

// Returns each datagram on port 69 to its sender.
static int udp_echo(void) {
  struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(69)};
  socklen_t size = sizeof address;
  int fd = socket(AF_INET, SOCK_DGRAM, 0);
  if (bind(fd, (struct sockaddr *)&address, size)) return 1;
  for (char data[512];;) {
    ssize_t count = recvfrom(fd, data, sizeof data, 0, (struct sockaddr *)&address, &size);
    if (count > 0) sendto(fd, data, count, 0, (struct sockaddr *)&address, size);
  }
}

// Prints the body of the Docker API's response to a GET. With HTTP/1.0 the body has no chunks.
static int docker_get(const char *path) {
  struct sockaddr_un address = {AF_UNIX, "/var/run/docker.sock"};
  int fd = socket(AF_UNIX, SOCK_STREAM, 0);
  if (connect(fd, (struct sockaddr *)&address, sizeof address)) return 1;
  dprintf(fd, "GET %s HTTP/1.0\r\nHost: docker\r\nConnection: close\r\n\r\n", path);
  FILE *response = fdopen(fd, "r");
  for (char line[4096]; fgets(line, sizeof line, response) && strcmp(line, "\r\n");) continue;
  for (int byte; (byte = getc(response)) != EOF;) putchar(byte);
  return 0;
}

// Prints the status of the Docker API's response to "METHOD PATH".
static int docker_request(const char *request) {
  struct sockaddr_un address = {AF_UNIX, "/var/run/docker.sock"};
  int status, fd = socket(AF_UNIX, SOCK_STREAM, 0);
  if (connect(fd, (struct sockaddr *)&address, sizeof address)) return 1;
  dprintf(fd, "%s HTTP/1.1\r\nHost: docker\r\nContent-Type: application/json\r\nContent-Length: 2\r\n\r\n{}", request);
  if (fscanf(fdopen(fd, "r"), "%*s %d", &status) != 1) return 1;
  printf("%d\n", status);
  return 0;
}

int main(int argc, char **argv) {
  if (!strcmp(argv[0], "udp-echo")) return udp_echo();
  if (!strcmp(argv[0], "docker-request") && argc == 2) return docker_request(argv[1]);
  if (!strcmp(argv[0], "docker-get") && argc == 2) return docker_get(argv[1]);
  if (strcmp(argv[0], "euid")) return 2;
  printf("%d\n", geteuid());
}
