// Runs VMware's simulator of vCenter, whose own main package Debian leaves out: vcsim CERTIFICATE KEY PASSWORD
//
// It prints its address. For each name on its input, it powers that machine off and prints what it was given.
package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net/url"
	"os"

	"github.com/vmware/govmomi"
	"github.com/vmware/govmomi/find"
	"github.com/vmware/govmomi/simulator"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func main() {
	ctx, model := context.Background(), simulator.VPX()
	must(0, model.Create())
	model.Service.TLS = &tls.Config{Certificates: []tls.Certificate{must(tls.LoadX509KeyPair(os.Args[1], os.Args[2]))}}
	model.Service.Listen = &url.URL{Host: "127.0.0.1:0", User: url.UserPassword("corbel", os.Args[3])}
	server := model.Service.NewServer()
	finder := find.NewFinder(must(govmomi.NewClient(ctx, server.URL, true)).Client)
	fmt.Println(server.URL.Host)
	for names := bufio.NewScanner(os.Stdin); names.Scan(); {
		machine := must(finder.VirtualMachine(ctx, "/DC0/vm/"+names.Text()))
		must(0, must(machine.PowerOff(ctx)).Wait(ctx))
		fmt.Printf("%s\n", must(json.Marshal(simulator.Map.Get(machine.Reference()).(*simulator.VirtualMachine).Config)))
	}
}
