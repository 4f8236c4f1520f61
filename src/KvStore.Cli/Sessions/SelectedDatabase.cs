using System.Globalization;
using System.Text;
using KvStore.Client;

namespace KvStore.Cli.Sessions;

/// <summary>Follows the commands that change a connection's database, also inside a transaction.</summary>
internal sealed class SelectedDatabase(int number)
{
    private readonly List<IReadOnlyList<byte[]>> _queued = [];

    public int Number { get; private set; } = number;

    public void Observe(IReadOnlyList<byte[]> command, Reply reply)
    {
        if (reply.Kind == ReplyKind.Simple && reply.Bytes.Span.SequenceEqual("QUEUED"u8))
        {
            _queued.Add(command);
            return;
        }
        Apply(command, reply);
        if (Is(command, "EXEC"))
        {
            foreach (var (queued, result) in _queued.Zip(reply.Items))
                Apply(queued, result);
        }
        if (Is(command, "EXEC") || Is(command, "DISCARD") || Is(command, "RESET"))
            ForgetTransaction();
    }

    public void ForgetTransaction() => _queued.Clear();

    private void Apply(IReadOnlyList<byte[]> command, Reply reply)
    {
        if (reply.IsError)
            return;
        if (Is(command, "RESET"))
            Number = 0;
        else if (Is(command, "SELECT") && command is [_, var index]
            && int.TryParse(index, CultureInfo.InvariantCulture, out var selected))
            Number = selected;
    }

    private static bool Is(IReadOnlyList<byte[]> command, string name) => Ascii.EqualsIgnoreCase(command[0], name);
}
