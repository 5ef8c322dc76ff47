// Lets a release build from Debian 12 start with glibc 2.34 and the libstdc++ of GCC 11.
//
// Swift's libraries call these functions, and the linker would bind each to its newest version. The release build
// redirects the calls here with --wrap (see ld(1)), and .symver selects the version that older systems have too. The
// old hypot also reports errors through matherr, and the old wait cannot be cancelled with pthread_cancel. Warren uses
// neither.

#if defined(__x86_64__)
#define FIRST_GLIBC "GLIBC_2.2.5"
#else
#define FIRST_GLIBC "GLIBC_2.17"
#endif

__asm__(".symver old_hypot, hypot@" FIRST_GLIBC);
double old_hypot(double x, double y);
double __wrap_hypot(double x, double y) { return old_hypot(x, y); }

__asm__(".symver old_hypotf, hypotf@" FIRST_GLIBC);
float old_hypotf(float x, float y);
float __wrap_hypotf(float x, float y) { return old_hypotf(x, y); }

// std::condition_variable::wait(std::unique_lock<std::mutex>&)
__asm__(".symver old_wait, _ZNSt18condition_variable4waitERSt11unique_lockISt5mutexE@GLIBCXX_3.4.11");
void old_wait(void *condition, void *lock);
void __wrap__ZNSt18condition_variable4waitERSt11unique_lockISt5mutexE(void *condition, void *lock) {
  old_wait(condition, lock);
}
