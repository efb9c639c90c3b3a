// A packet parser with one bug for each argument.
#include <glog/logging.h>

#include <string>
#include <vector>

namespace bus {
struct Parser {
  std::vector<int> gossip{1, 2};
  int Entry(size_t i) { return gossip.at(i); }
  int Unchecked(size_t i) { return gossip[i]; }
  void CheckLength(int length) { CHECK_GE(length, 2256) << "short packet"; }
  void Reject(int type) { LOG(FATAL) << "unknown type " << type; }
  int Sender(int *node) { return *node; }
};

void Process(const std::string &bug) {
  Parser p;
  if (bug == "throw") p.Entry(7);
  if (bug == "overflow") p.Unchecked(2);
  if (bug == "check") p.CheckLength(8);
  if (bug == "fatal") p.Reject(77);
  if (bug == "null") p.Sender(nullptr);
}
}  // namespace bus

int main(int argc, char **argv) {
  FLAGS_logtostderr = true;
  google::InitGoogleLogging(argv[0]);
  if (argc > 2) google::InstallFailureSignalHandler();
  LOG(ERROR) << "listening";
  bus::Process(argv[1]);
}
