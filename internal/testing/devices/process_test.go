package devices

import (
	"errors"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"net/rpc"
	"os"
	"os/exec"
	"testing"
	"time"
)

// deviceArgument makes the test binary serve a Device on its standard streams, until they are closed.
const deviceArgument = "device"

type pipes struct {
	io.Reader
	io.WriteCloser
}

func TestMain(m *testing.M) {
	if len(os.Args) != 2 || os.Args[1] != deviceArgument {
		os.Exit(m.Run())
	}
	if err := rpc.Register(&Device{}); err != nil {
		log.Fatal(err)
	}
	rpc.ServeConn(pipes{os.Stdin, os.Stdout})
}

// A process controls a Device from outside.
type process struct {
	Setup
	writer  writer
	random  *rand.Rand
	network *network
	log     *os.File // of all processes

	command *exec.Cmd
	client  *rpc.Client
	syncing *rpc.Call // the Sync that runs in the background, or nil
}

func (p *process) start() error {
	program, err := os.Executable()
	if err != nil {
		return err
	}
	command := exec.Command(program, deviceArgument)
	command.Env = append(os.Environ(), "TMPDIR="+p.Root) // a killed process leaves its temporary files
	command.Stderr = p.log
	input, err := command.StdinPipe()
	if err != nil {
		return err
	}
	output, err := command.StdoutPipe()
	if err != nil {
		return err
	}
	if err := command.Start(); err != nil {
		return err
	}

	p.command, p.client = command, rpc.NewClient(pipes{output, input})
	p.Seed = p.random.Uint64()
	return await(p.client.Go("Device.Start", p.Setup, nil, nil))
}

func (p *process) kill() {
	if p.command == nil {
		return
	}
	_ = p.command.Process.Kill()
	_ = p.command.Wait() // it reports the kill
	fmt.Fprintln(p.log, p.Name, "is killed after a CPU time of", p.command.ProcessState.UserTime())
	p.command = nil
}

// timeout is longer than any wait of the product.
const timeout = 45 * time.Second

func await(call *rpc.Call) error {
	select {
	case <-call.Done:
		return call.Error
	case <-time.After(timeout):
		return rpc.ServerError(call.ServiceMethod + " hangs")
	}
}

// work takes random steps, and then repairs the network.
func (p *process) work() error {
	const steps = 10
	for range steps {
		p.pause(30 * time.Millisecond)
		if err := p.step(); err != nil {
			return err
		}
		if err := p.maybeSell(); err != nil {
			return err
		}
	}
	p.network.isOffline.Store(false)
	p.network.losesResponse.Store(false)
	return p.awaitSync()
}

func (p *process) pause(limit time.Duration) {
	time.Sleep(time.Duration(p.random.Int64N(int64(limit))))
}

func (p *process) step() error {
	if p.Entrance == byServing { // its steps are quick, and should last as long as those of the others
		p.pause(100 * time.Millisecond)
	}
	if p.random.IntN(3) == 0 {
		p.network.isOffline.Store(false)
	}

	switch p.random.IntN(20) {
	case 0:
		return p.crash()
	case 1:
		p.network.disconnect()
		return nil
	case 2, 3:
		p.network.losesResponse.Store(true)
		return p.beginSync()
	case 4, 5, 6:
		return p.beginSync()
	}
	return await(p.beginWrite())
}

func (p *process) maybeSell() error {
	if p.random.IntN(5) > 0 {
		return nil
	}
	return await(p.client.Go("Device.Sell", p.writer.drawSale(p.random), nil, nil))
}

func (p *process) beginWrite() *rpc.Call {
	write := p.writer.draw(p.random)
	p.writer.writes = append(p.writer.writes, &write)
	return p.client.Go("Device.Write", write, &write.findsNoRow, nil)
}

func (p *process) beginSync() error {
	if err := p.awaitSync(); err != nil {
		return err
	}
	p.syncing = p.client.Go("Device.Sync", struct{}{}, nil, nil)
	return nil
}

func (p *process) awaitSync() error {
	call := p.syncing
	if call == nil {
		return nil
	}
	p.syncing = nil
	return await(call)
}

// crash kills the process during a write and a sync, and starts another one.
func (p *process) crash() error {
	if err := p.beginSync(); err != nil {
		return err
	}
	writing := p.beginWrite()
	select {
	case <-p.network.pushed:
	case <-time.After(time.Millisecond << p.random.IntN(9)):
	}
	p.kill()

	unacknowledged := await(writing)
	p.writer.writes[len(p.writer.writes)-1].isInDoubt = unacknowledged != nil
	if failure, hasFailed := errors.AsType[rpc.ServerError](errors.Join(unacknowledged, p.awaitSync())); hasFailed {
		return failure
	}
	return p.start()
}

// settle syncs until all work has arrived, and the replica has a given head, if that is set. It returns the head.
func (p *process) settle(want string) (string, error) {
	deadline := time.Now().Add(timeout)
	for pause := 100 * time.Millisecond; time.Now().Before(deadline); pause += pause / 2 {
		var head string
		if err := await(p.client.Go("Device.Settle", struct{}{}, &head, nil)); err != nil {
			return "", err
		}
		if head != "" && (want == "" || head == want) {
			return head, nil
		}
		time.Sleep(pause)
	}
	return "", errors.New("the replica does not catch up, although the network works")
}
