/* ask SOCKET POLICY [FACT VALUE]...: checks the HTTP request on standard input, and prints the answer. */
#include "doorward.c"

#include <stdio.h>

static char request[max_request];

int main(int argc, char **argv)
{
	struct doorward_pair headers[32], facts[8];
	struct doorward_question q = {.headers = headers, .facts = facts, .remote = doorward_string("192.0.2.1"), .bucket_policy = doorward_string(argv[2])};
	struct doorward_answer a;
	size_t length = fread(request, 1, sizeof request - 1, stdin);
	char *end = strstr(request, "\r\n\r\n");

	*end = 0;
	q.method = doorward_string(strtok(request, " "));
	q.target = doorward_string(strtok(NULL, " "));
	strtok(NULL, "\r\n");
	for (char *line; (line = strtok(NULL, "\r\n"));) {
		char *colon = strchr(line, ':');
		*colon = 0;
		headers[q.header_count++] = (struct doorward_pair){doorward_string(line), doorward_string(colon + 2)};
	}
	if (strcmp(request, "POST") == 0) {
		q.body = end + 4;
		q.body_length = length - (size_t)(q.body - request);
	}
	for (int i = 3; i + 1 < argc; i += 2)
		facts[q.fact_count++] = (struct doorward_pair){doorward_string(argv[i]), doorward_string(argv[i + 1])};
	if (doorward_check(doorward_open(argv[1], "test", 60000), &q, &a) != 0)
		printf("error");
	else
		printf("%s %.*s %.*s/%.*s approved=%d", a.decision == DOORWARD_ALLOW ? "allow" : "deny", (int)a.code.length, a.code.data,
		       (int)a.bucket.length, a.bucket.data, (int)a.key.length, a.key.data, a.posix_approved);
	if (a.copy_source.length > 0)
		printf(" from %.*s", (int)a.copy_source.length, a.copy_source.data);
}
