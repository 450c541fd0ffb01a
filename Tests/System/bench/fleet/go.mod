module corbel.dev/bench/fleet

go 1.19
