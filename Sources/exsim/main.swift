// exsim: the simulator's entry point.
// Not here: the simulation itself (Simulator).

import Glibc

exit(Program.run(Array(CommandLine.arguments.dropFirst())))
