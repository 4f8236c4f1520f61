using System.Text;
using KvStore.Commands;
using KvStore.Commands.Sessions;
using KvStore.Commands.Tests;
using KvStore.Crossing.Tests.Judging;
using KvStore.Node;
using KvStore.Node.Clients;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;
using KvStore.Simulator.Cluster;

namespace KvStore.Crossing.Tests.Sites;

/// <summary>Gives a simulated node the batches that its gateway would, and returns the exact replies.</summary>
/// <param name="process">The node.</param>
/// <param name="limits">Its limits of requests.</param>
/// <param name="session">The connection's state.</param>
/// <param name="runUntil">Runs the simulation until a condition holds.</param>
internal sealed class SimulatedConnection(
    NodeProcess process, RequestLimits limits, ClientSession session, Action<Func<bool>> runUntil)
    : ClientBatch(limits), IDisposable
{
    /// <summary>A socket never delivers a large request at once, and the limits on those rely on that.</summary>
    private const int ReadBytes = 512 * 1024;

    private readonly RequestParser _parser =
        new(limits, StoreCommands.Table) { RoomBytes = process.Budget!.LongestRequestBytes };

    private BatchStatus? _status;

    public override ClientSession Session => session;

    public static ClientSession SessionOf(long id, NodeSettings settings) =>
        new(id, $"client:{id}", "gateway", connectedAtMs: 0) { DefaultLevels = settings.Gateway!.Levels };

    public RespValue[] CallAll(string[][] commands)
    {
        ReadOnlyMemory<byte> input = Encoding.Latin1.GetBytes(string.Concat(commands.Select(TestRequest.Encode)));
        using var output = new MemoryStream();
        Commands.Output.Claim ??= new ReplyClaim(process.Budget!, Commands, session);
        while (!input.IsEmpty)
        {
            input = Parse(input);
            if (Commands.Count > 0)
                Execute(output);
            Commands.Reset();
            if (_status == BatchStatus.Close)
                throw Closed(output);
        }
        output.Position = 0;
        using var replies = new StreamReader(output, Encoding.Latin1, detectEncodingFromByteOrderMarks: false);
        return Array.ConvertAll(commands, _ => RespValue.Read(replies));
    }

    public override void OnExecuted(BatchStatus status) => _status = status;

    public void Dispose()
    {
        (Commands.Output.Claim as ReplyClaim)?.Release();
        if (Session.IsRemembered)
            process.Store.Tell(new ClientGone(Session), sender: null);
    }

    private static ViolationException Closed(MemoryStream output)
    {
        var lastReply = Encoding.Latin1.GetString(output.ToArray()).TrimEnd().Split('\n')[^1];
        return new(Rule.Replies, $"the node has closed the connection after {lastReply}");
    }

    // Fills the batch, and returns the rest.
    private ReadOnlyMemory<byte> Parse(ReadOnlyMemory<byte> input)
    {
        while (!input.IsEmpty && !Commands.IsFull)
        {
            var read = input[..Math.Min(input.Length, ReadBytes)];
            var parsedBytes = _parser.Parse(read, Commands);
            input = input[parsedBytes..];
            if (parsedBytes < read.Length)
                break;
        }
        return input;
    }

    private void Execute(MemoryStream output)
    {
        do
        {
            _status = null;
            process.Store.Tell(this, ActorRefs.NoSender);
            runUntil(() => _status is not null);
            output.Write(Commands.Output.Written);
            Commands.Output.Clear();
            (Session.Continuation as IOutsideWork)?.Run();
        }
        while (_status == BatchStatus.OutputFull);
    }
}
