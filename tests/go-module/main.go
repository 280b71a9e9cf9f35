// A module on the real go-plugin library, with code that protoc generates from the public module.proto.
//
// Its servers are UDP echo ports behind the routes of the Minetest module, with the screens of screens.json. Two more
// routes let a test see what a module receives (echo), and make any call in its name (call). Files in its data folder
// make it fail.
package main

import (
	"bytes"
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"log"
	"net"
	"os"
	"strings"
	"sync"
	"time"

	pb "charter/modulev1"
	"github.com/golang/protobuf/jsonpb"
	plugin "github.com/hashicorp/go-plugin"
	"google.golang.org/grpc"
)

type object = map[string]interface{}

//go:embed screens.json
var screens string

type module struct {
	plugin.NetRPCUnsupportedPlugin
	pb.UnimplementedModuleServer
	// Holds the stream while no call is running.
	stream    chan pb.Module_HostCallsServer
	mutex     sync.Mutex
	ports     map[string]net.PacketConn
	protected map[string]bool
	logs      map[string]string
	// The names of the servers, by their ids.
	names map[string]string
}

func (m *module) GRPCServer(_ *plugin.GRPCBroker, server *grpc.Server) error {
	pb.RegisterModuleServer(server, m)
	return nil
}

func (*module) GRPCClient(context.Context, *plugin.GRPCBroker, *grpc.ClientConn) (interface{}, error) {
	return nil, errors.New("this program is not a host")
}

// Describe adds the keys that the program got as arguments.
func (*module) Describe(context.Context, *pb.Empty) (*pb.Description, error) {
	description := &pb.Description{Name: "echo", Title: "Echo", Version: "1"}
	keys := os.Args[1:]
	for _, action := range strings.Fields("read create manage start restart console configure") {
		keys = append(keys, "echo.server."+action)
	}
	for _, key := range keys {
		permission := &pb.Permission{Key: key, Description: key, ObjectTypes: []string{"echo-server"}}
		description.Permissions = append(description.Permissions, permission)
	}
	description.ObjectTypes = []*pb.ObjectType{
		{Name: "echo-server", Read: "echo.server.read", Create: "echo.server.create", Manage: "echo.server.manage"},
	}
	return description, nil
}

// DescribeScreens returns the file in ECHO_SCREENS instead of its own, if that is set.
func (*module) DescribeScreens(context.Context, *pb.Empty) (*pb.ScreensDocument, error) {
	if path := os.Getenv("ECHO_SCREENS"); path != "" {
		other, err := os.ReadFile(path)
		return &pb.ScreensDocument{Json: string(other)}, err
	}
	return &pb.ScreensDocument{Json: screens}, nil
}

func (m *module) HostCalls(stream pb.Module_HostCallsServer) error {
	m.stream <- stream
	<-stream.Context().Done()
	return nil
}

func (*module) Start(context.Context, *pb.StartRequest) (*pb.Empty, error) {
	log.Println("[WARN] started with", os.Getenv("CHARTER_MODULE"))
	return &pb.Empty{}, nil
}

func (*module) Stop(context.Context, *pb.Empty) (*pb.Empty, error) {
	return &pb.Empty{}, nil
}

func (m *module) PreUninstall(context.Context, *pb.Empty) (*pb.PreUninstallResponse, error) {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	for name, protected := range m.protected {
		if protected {
			return &pb.PreUninstallResponse{Objection: "server " + name + " is protected"}, nil
		}
	}
	return &pb.PreUninstallResponse{}, nil
}

func (*module) DeleteData(context.Context, *pb.Empty) (*pb.Empty, error) {
	if _, err := os.Stat("fail"); err == nil {
		return nil, errors.New("the disk is broken")
	}
	if os.Remove("hang-once") == nil {
		time.Sleep(time.Hour)
	}
	return &pb.Empty{}, nil
}

func (m *module) Handle(_ context.Context, request *pb.HttpRequest) (*pb.HttpResponse, error) {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	status, body := m.route(request)
	headers := map[string]string{"Content-Type": "application/json", "Set-Cookie": "charter=of-the-module"}
	if text, isText := body.(string); isText {
		headers["Content-Type"] = "text/plain"
		return &pb.HttpResponse{Status: status, Headers: headers, Body: []byte(text)}, nil
	}
	return &pb.HttpResponse{Status: status, Headers: headers, Body: encode(body)}, nil
}

func (m *module) route(request *pb.HttpRequest) (uint32, interface{}) {
	body := object{}
	if len(request.Body) > 0 {
		must(json.Unmarshal(request.Body, &body))
	}
	status, call := uint32(200), object{"delegation": "caller"}
	switch path := request.Path; {
	case path[0] == "echo":
		return 200, object{"request": request, "environment": os.Environ(), "pid": os.Getpid()}
	case path[0] == "call":
		call = body
	case len(path) == 1 && request.Method == "GET":
		call["allowed_objects"] = object{"permission": "echo.server.read", "object_type": "echo-server"}
	case len(path) == 1:
		parent, inFolder := body["folder"]
		if !inFolder {
			parent = "global"
		}
		status, call["create_object"] = 201, object{
			"object_type": "echo-server", "name": body["name"], "external_id": body["name"], "parent": parent,
		}
	case len(path) == 2 && request.Method == "DELETE":
		call["delete_object"] = object{"object": "echo-server:" + path[1]}
	case len(path) == 2:
		action := map[string]string{"GET": "read", "PATCH": "configure"}[request.Method]
		call["require"] = object{"permission": "echo.server." + action, "scope": "echo-server:" + path[1]}
	case request.Method == "GET":
		call["require"] = object{"permission": "echo.server." + path[2], "scope": "echo-server:" + path[1]}
	default:
		action := map[string]string{"start": "started", "restart": "restarted", "console": "sent a command to"}
		call["record_action"] = object{
			"permission": "echo.server." + path[2], "scope": "echo-server:" + path[1], "action": action[path[2]],
		}
	}
	if call["delegation"] == "caller" {
		call["delegation"] = request.Caller.Delegation
	}
	reply := m.call(call)
	if reply.Problem != nil {
		return reply.Problem.Status, reply.Problem
	}
	return status, m.answer(request, reply, body)
}

// answer does what Charter has allowed.
func (m *module) answer(request *pb.HttpRequest, reply *pb.HostReply, body object) interface{} {
	switch path := request.Path; {
	case path[0] == "call":
		return reply
	case len(path) == 1 && request.Method == "GET":
		items := []object{}
		for _, server := range reply.Objects {
			item := m.status(server.ExternalId)
			item["id"], item["name"] = server.Id, server.Name
			items = append(items, item)
		}
		return object{"items": items}
	case len(path) == 1:
		m.names[reply.Objects[0].Id] = reply.Objects[0].ExternalId
		return object{"id": reply.Objects[0].Id}
	case request.Method == "DELETE":
		m.closePort(m.nameOf(path[1]))
		return object{}
	case len(path) == 3 && request.Method == "GET":
		return m.logs[m.nameOf(path[1])]
	default:
		return m.act(m.nameOf(path[1]), path[len(path)-1], body)
	}
}

// nameOf takes the id, by which the dashboard names a server, or the name.
func (m *module) nameOf(server string) string {
	if name, isId := m.names[server]; isId {
		return name
	}
	return server
}

func (m *module) closePort(name string) {
	if old := m.ports[name]; old != nil {
		must(old.Close())
		delete(m.ports, name)
	}
}

func (m *module) status(name string) object {
	status := object{"state": "silent", "succeeded": false, "protected": m.protected[name]}
	if port := m.ports[name]; port != nil {
		status["state"], status["succeeded"], status["address"] = "answering", true, port.LocalAddr().String()
	}
	return status
}

func (m *module) act(name, action string, body object) object {
	if protected, given := body["protected"].(bool); given {
		m.protected[name] = protected
	}
	if action == "start" || action == "restart" {
		m.closePort(name)
		port, err := net.ListenPacket("udp", "127.0.0.1:0")
		must(err)
		m.ports[name] = port
		m.logs[name] += "listening on " + port.LocalAddr().String() + "\n"
		go echo(port)
	}
	status := m.status(name)
	if command, given := body["command"].(string); given {
		m.logs[name] += "heard " + command + "\n"
		status["output"] = command
	}
	return status
}

func echo(port net.PacketConn) {
	for packet := make([]byte, 512); ; {
		count, from, err := port.ReadFrom(packet)
		if err == nil {
			_, err = port.WriteTo(packet[:count], from)
		}
		if err != nil {
			return
		}
	}
}

func (m *module) call(members object) *pb.HostReply {
	call := &pb.HostCall{}
	must(jsonpb.Unmarshal(bytes.NewReader(encode(members)), call))
	stream := <-m.stream
	defer func() { m.stream <- stream }()
	must(stream.Send(call))
	reply, err := stream.Recv()
	must(err)
	return reply
}

func encode(value interface{}) []byte {
	text, err := json.Marshal(value)
	must(err)
	return text
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

func main() {
	log.SetFlags(0)
	plugin.Serve(&plugin.ServeConfig{
		HandshakeConfig: plugin.HandshakeConfig{
			ProtocolVersion: 1, MagicCookieKey: "CHARTER_MODULE", MagicCookieValue: "5c1d7e0a-charter-module",
		},
		Plugins: plugin.PluginSet{"module": &module{
			stream:    make(chan pb.Module_HostCallsServer, 1),
			ports:     map[string]net.PacketConn{},
			protected: map[string]bool{},
			logs:      map[string]string{},
			names:     map[string]string{},
		}},
		GRPCServer: plugin.DefaultGRPCServer,
	})
}
