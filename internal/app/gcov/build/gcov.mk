# Read after Redis's src/Makefile. MEASURED lists the objects to instrument.

# The flags are private so that the libraries in deps/, which these objects depend on, do not inherit them.
$(MEASURED): private FINAL_CFLAGS += --coverage -fprofile-update=atomic -fdata-sections

# Unoptimized, these take most of the time that a server needs to start.
crc64.o crcspeed.o crccombine.o sha256.o: private FINAL_CFLAGS += -O2

$(REDIS_SERVER_NAME): counters.o
$(REDIS_SERVER_NAME): private FINAL_LDFLAGS += --coverage -Wl,--wrap=__gcov_init -Wl,-T,counters.ld
