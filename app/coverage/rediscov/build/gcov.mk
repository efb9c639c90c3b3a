# Read after Redis's src/Makefile. MEASURED lists the objects to instrument.

# The flags are private so that the libraries in deps/, which these objects depend on, do not inherit them.
# With COVERAGE_TEST, a forked child writes its counters when it exits.
$(MEASURED): private FINAL_CFLAGS += --coverage -DCOVERAGE_TEST

# Unoptimized, these take most of the time that a server needs to start.
crc64.o crcspeed.o crccombine.o sha256.o: private FINAL_CFLAGS += -O2

$(REDIS_SERVER_NAME): private FINAL_LDFLAGS += --coverage
