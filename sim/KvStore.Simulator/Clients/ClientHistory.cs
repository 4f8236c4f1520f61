using KvStore.Client;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Clients;

/// <summary>Every operation of a run, in the order of the calls.</summary>
internal sealed class ClientHistory(EventQueue queue, Trace trace)
{
    private readonly List<ClientOperation> _operations = [];
    private long _connections;

    /// <summary>All of them.</summary>
    public IReadOnlyList<ClientOperation> Operations => _operations;

    /// <summary>Called when a client sends a command.</summary>
    public Action<ClientOperation>? Called { get; set; }

    /// <summary>Called when an operation has been answered, or given up.</summary>
    public Action<ClientOperation>? Returned { get; set; }

    /// <summary>The first reply that came when its client awaited none; null if there was none.</summary>
    public Reply? SurplusReply { get; set; }

    /// <summary>A number for a connection.</summary>
    public long NextConnection() => ++_connections;

    /// <summary>A client sends a command.</summary>
    public ClientOperation Call(
        int client, Machine machine, string[] arguments, int? transaction = null, bool isWeak = false)
    {
        var operation = new ClientOperation(
            _operations.Count,
            client,
            machine.Index,
            arguments,
            queue.Now,
            machine.Clock.NowMs)
        {
            Incarnation = machine.Process!.Incarnation,
            Transaction = transaction ?? _operations.Count,
            IsWeak = isWeak,
        };
        _operations.Add(operation);
        trace.Note(TraceKind.Call, operation.Id, client, machine.Index);
        foreach (var argument in arguments)
            trace.Note(argument);
        if (trace.IsRead)
            trace.Say($"client {client}", $"-> {machine.Name} {string.Join(' ', arguments)}");
        Called?.Invoke(operation);
        return operation;
    }

    /// <summary>It was answered; or given up, without a reply.</summary>
    public void Return(ClientOperation operation, Machine machine, Reply? reply)
    {
        operation.End(queue.Now, machine.Clock.NowMs, reply);
        trace.Note(TraceKind.Return, operation.Id, (long)operation.Outcome);
        if (reply is not null && IsReproducible(operation))
            trace.Note(reply.ToString());
        if (trace.IsRead)
            trace.Say($"client {operation.Client}", $"<- {machine.Name} {operation.Outcome} {reply}");
        Returned?.Invoke(operation);
    }

    // Memory and process id are those of the process that simulates.
    private static bool IsReproducible(ClientOperation operation) => operation.Command != "INFO";
}
