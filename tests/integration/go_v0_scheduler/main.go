// A scheduler on the v0 driver of mesos-go. It prints each callback as a line, and takes commands as lines on its input.
//
// Usage: main MASTER FRAMEWORK_ID PRINCIPAL SECRET. The last three may be empty.
package main

import (
	"bufio"
	"context"
	"flag"
	"fmt"
	"log"
	"net"
	"os"
	"strings"

	"github.com/gogo/protobuf/proto"
	"github.com/mesos/mesos-go/api/v0/auth"
	"github.com/mesos/mesos-go/api/v0/auth/sasl"
	_ "github.com/mesos/mesos-go/api/v0/auth/sasl/mech/crammd5"
	_ "github.com/mesos/mesos-go/api/v0/detector/zoo"
	mesos "github.com/mesos/mesos-go/api/v0/mesosproto"
	util "github.com/mesos/mesos-go/api/v0/mesosutil"
	sched "github.com/mesos/mesos-go/api/v0/scheduler"
)

type driver = sched.SchedulerDriver

type printer struct{}

func (printer) Registered(_ driver, id *mesos.FrameworkID, m *mesos.MasterInfo) {
	fmt.Println("registered", id.GetValue(), m.GetPort())
}
func (printer) Reregistered(_ driver, m *mesos.MasterInfo) { fmt.Println("reregistered", m.GetPort()) }
func (printer) Disconnected(driver)                        { fmt.Println("disconnected") }
func (printer) OfferRescinded(_ driver, id *mesos.OfferID) { fmt.Println("rescinded", id.GetValue()) }
func (printer) SlaveLost(_ driver, id *mesos.SlaveID)      { fmt.Println("lost", id.GetValue()) }
func (printer) Error(_ driver, text string)                { fmt.Println("error", text) }
func (printer) ResourceOffers(_ driver, offers []*mesos.Offer) {
	for _, o := range offers {
		fmt.Println("offer", o.Id.GetValue(), o.SlaveId.GetValue())
	}
}
func (printer) StatusUpdate(_ driver, s *mesos.TaskStatus) {
	fmt.Println("update", s.TaskId.GetValue(), s.GetState(), s.GetSource())
}
func (printer) FrameworkMessage(_ driver, e *mesos.ExecutorID, _ *mesos.SlaveID, data string) {
	fmt.Println("message", e.GetValue(), data)
}
func (printer) ExecutorLost(_ driver, e *mesos.ExecutorID, _ *mesos.SlaveID, status int) {
	fmt.Println("exited", e.GetValue(), status)
}

// The words are: launch or execute, the offer, the agent, the name of the task, and a command.
func launch(d driver, words []string) (mesos.Status, error) {
	resources := []*mesos.Resource{util.NewScalarResource("cpus", 0.1), util.NewScalarResource("mem", 32)}
	task := util.NewTaskInfo(words[3], util.NewTaskID(words[3]), util.NewSlaveID(words[2]), resources)
	command := util.NewCommandInfo(strings.Join(words[4:], " "))
	if words[0] == "execute" {
		task.Executor = util.NewExecutorInfo(util.NewExecutorID("echo"), command)
		task.Executor.Resources = resources
	} else {
		task.Command = command
	}
	return d.LaunchTasks([]*mesos.OfferID{util.NewOfferID(words[1])}, []*mesos.TaskInfo{task}, &mesos.Filters{RefuseSeconds: proto.Float64(0)})
}

func obey(d driver, words []string) (mesos.Status, error) {
	switch words[0] {
	case "launch", "execute":
		return launch(d, words)
	case "decline":
		return d.DeclineOffer(util.NewOfferID(words[1]), &mesos.Filters{RefuseSeconds: proto.Float64(600)})
	case "revive":
		return d.ReviveOffers()
	case "request":
		return d.RequestResources(nil)
	case "reconcile":
		return d.ReconcileTasks([]*mesos.TaskStatus{util.NewTaskStatus(util.NewTaskID(words[1]), mesos.TaskState_TASK_STAGING)})
	case "kill":
		return d.KillTask(util.NewTaskID(words[1]))
	case "tell":
		return d.SendFrameworkMessage(util.NewExecutorID("echo"), util.NewSlaveID(words[1]), words[2])
	case "stop":
		return d.Stop(false)
	}
	return 0, fmt.Errorf("unknown order")
}

func main() {
	flag.Set("logtostderr", "true")
	flag.Parse()
	loopback := net.ParseIP("127.0.0.1")
	info := &mesos.FrameworkInfo{User: proto.String("root"), Name: proto.String("go v0"), FailoverTimeout: proto.Float64(600), Checkpoint: proto.Bool(true)}
	config := sched.DriverConfig{Scheduler: printer{}, Framework: info, Master: flag.Arg(0), BindingAddress: loopback, HostnameOverride: "127.0.0.1"}
	if flag.Arg(1) != "" {
		info.Id = util.NewFrameworkID(flag.Arg(1))
	}
	if flag.Arg(2) != "" {
		info.Principal = proto.String(flag.Arg(2))
		config.Credential = &mesos.Credential{Principal: info.Principal, Secret: proto.String(flag.Arg(3))}
		config.WithAuthContext = func(c context.Context) context.Context {
			return sasl.WithBindingAddress(auth.WithLoginProvider(c, sasl.ProviderName), loopback)
		}
	}
	d, err := sched.NewMesosSchedulerDriver(config)
	if err == nil {
		_, err = d.Start()
	}
	if err != nil {
		log.Fatal(err)
	}
	for orders := bufio.NewScanner(os.Stdin); orders.Scan(); {
		if _, err := obey(d, strings.Fields(orders.Text())); err != nil {
			log.Fatal(orders.Text(), ": ", err)
		}
	}
}
