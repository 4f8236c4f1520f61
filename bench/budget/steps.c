// Counts the instructions of one thread without hardware counters, on x64 Linux. Load it with LD_PRELOAD. A thread
// that gets START_SIGNAL sets the processor's trap flag, and counts its traps in the file "instructions" from then on.
//
// That slows the thread down thousands of times, so timers and time slices would be most of its work. The signal
// therefore also stops the process's clocks, for good.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

// .NET does not use this real-time signal. InstructionCounter.cs sends it.
enum { START_SIGNAL = 50, TRAP_FLAG = 0x100, CLOCKS = CLOCK_BOOTTIME + 1 };

static __typeof__(clock_gettime) *real_gettime;
static __typeof__(pthread_cond_timedwait) *real_timedwait;
static struct timespec stopped_at[CLOCKS];
static _Atomic int is_stopped;
static volatile long *count;

int clock_gettime(clockid_t clock, struct timespec *time) {
  if (!is_stopped || clock < 0 || clock >= CLOCKS) return real_gettime(clock, time);
  *time = stopped_at[clock];
  return 0;
}

// The kernel's clock goes on, so each deadline would have passed already.
int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex, const struct timespec *deadline) {
  return is_stopped ? pthread_cond_wait(condition, mutex) : real_timedwait(condition, mutex, deadline);
}

static void on_trap(int signal, siginfo_t *info, void *context) {
  // An instruction with a REP prefix traps for each byte, and counts once.
  static void *previous;
  *count += info->si_addr != previous;
  previous = info->si_addr;
}

static void handle(int signal, void (*handler)(int, siginfo_t *, void *)) {
  sigaction(signal, &(struct sigaction){.sa_sigaction = handler, .sa_flags = SA_SIGINFO | SA_RESTART}, NULL);
}

static void on_start(int signal, siginfo_t *info, void *context) {
  for (int clock = 0; clock < CLOCKS; clock++) real_gettime(clock, &stopped_at[clock]);
  is_stopped = 1;
  handle(SIGTRAP, on_trap);
  ((ucontext_t *)context)->uc_mcontext.gregs[REG_EFL] |= TRAP_FLAG;
}

__attribute__((constructor)) static void install(void) {
  real_gettime = dlsym(RTLD_NEXT, "clock_gettime");
  real_timedwait = dlsym(RTLD_NEXT, "pthread_cond_timedwait");
  int file = open("instructions", O_RDWR | O_CREAT, 0600);
  if (ftruncate(file, sizeof *count) != 0) abort();
  count = mmap(NULL, sizeof *count, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (count == MAP_FAILED) abort();
  close(file);
  handle(START_SIGNAL, on_start);
}
