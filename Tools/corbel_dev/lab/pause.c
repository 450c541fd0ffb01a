// The first process of a pod's sandbox. It holds the pod's namespaces until it is told to stop.
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static void stop(int number) { _exit(0); }

int main(int count, char **arguments) {
    // The health check of `kubeadm upgrade` runs `/pause -v` in a Job.
    if (count > 1 && strcmp(arguments[1], "-v") == 0) {
        puts("pause of Corbel's lab");
        return 0;
    }
    signal(SIGINT, stop);
    signal(SIGTERM, stop);
    // With this, the kernel reaps the orphans of a pod that shares its PID namespace.
    signal(SIGCHLD, SIG_IGN);
    for (;;) pause();
}
