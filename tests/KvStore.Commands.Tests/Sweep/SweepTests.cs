using KvStore.Commands.Execution;
using KvStore.Commands.Tests.Confinement;
using KvStore.Commands.Tests.Races;

namespace KvStore.Commands.Tests.Sweep;

/// <summary>
/// Looks for small requests that cause huge work, in every command of the table that an application may send. Each
/// valid call is sent with extreme numbers and with repeated arguments, to a node with little data and a small heap.
/// The reply may be an error, but no turn may allocate or look up more than a bound.
/// </summary>
public sealed class SweepTests : IDisposable
{
    /// <summary>Garbage counts too, such as the buffers that a reply has outgrown.</summary>
    private const long MaxAllocatedBytes = 3L * SmallNode.HeapBytes;

    private const int AllocatedBytesPerArgument = 1_024;

    private readonly SmallNode _node = new();
    private readonly Dictionary<string, string> _faults = new(StringComparer.Ordinal);
    private (string Type, long Number) _intact = ("", 0);
    private bool _isCrowded;

    [Fact]
    [Trait("Category", "Gate")]
    public void No_number_makes_a_turn_expensive()
    {
        foreach (var call in ExtremeCalls.Valid)
        {
            foreach (var words in ExtremeCalls.WithNumbers(call).Prepend(call.Words))
            {
                var hasCreated = !Try(call, words).IsError && words.Contains(Call.NewKey, StringComparer.Ordinal);
                if (hasCreated && call.Spec.Has(CommandFlags.Extension))
                    UseNewKey(call, words);
            }
        }

        string.Join('\n', _faults.Values).ShouldBeEmpty();
    }

    [Fact]
    [Trait("Category", "Gate")]
    public void No_repeated_argument_makes_a_turn_expensive()
    {
        HashSet<string> tried = new(StringComparer.Ordinal);
        _isCrowded = true;
        foreach (var call in ExtremeCalls.Valid)
        {
            Try(call, call.Words);
            var tokens = string.Join(' ', call.Words.Where(static word => word.All(char.IsAsciiLetterUpper)));
            foreach (var (name, make) in ExtremeCalls.WithRepeats(call))
            {
                // Seven copies are a whole number of no other group of arguments.
                var kind = $"{call.Spec.Name} {tokens} {name}";
                if (tried.Contains(kind) || Try(call, make(7)).IsError)
                    continue;
                tried.Add(kind);
                Try(call, make(ExtremeCalls.Repeats));
            }
        }

        tried.Count.ShouldBeGreaterThan(200);
        string.Join('\n', _faults.Values).ShouldBeEmpty();
    }

    public void Dispose() => _node.Dispose();

    private static string Print(string[] words) =>
        Call.Print([[.. words.Take(14).Select(static word => word[..Math.Min(word.Length, 30)])]]);

    // A structure may be cheap to create, and expensive to use.
    private void UseNewKey(Call call, string[] creation)
    {
        foreach (var move in Samples.ByType[call.Type].AllMoves.Where(move => move.Specs[0].Group == call.Spec.Group))
        {
            var words = Array.ConvertAll(
                move.Commands[0], static word => word is Move.Key or Move.OtherKey ? Call.NewKey : word);
            Measure(move.Specs[0].Name, [words], $"{Print(creation)}; {Print(words)}");
        }
    }

    private Outcome Try(Call call, string[] words)
    {
        if (_intact != (call.Type, _node.Store.Replica.Status.LastNumber))
        {
            _node.Run(ExtremeCalls.SetupOf(call.Type, _isCrowded)).IsError.ShouldBeFalse(call.Type);
            _intact = (call.Type, _node.Store.Replica.Status.LastNumber);
        }
        var outcome = Measure(call.Spec.Name, [words], Print(words));
        // What has run in slices must also be bounded where it cannot.
        if (outcome.Turns > 1 && !call.Spec.MayWrite)
        {
            Measure(call.Spec.Name, [["MULTI"], words, ["EXEC"]], $"MULTI; {Print(words)}");
            Measure(call.Spec.Name, [["EVAL", "redis.call(unpack(ARGV))", "0", .. words]], $"EVAL {Print(words)}");
        }
        return outcome;
    }

    private Outcome Measure(string name, string[][] commands, string description)
    {
        var outcome = _node.Run(commands);
        var allowedBytes = MaxAllocatedBytes + (AllocatedBytesPerArgument * commands.Sum(static c => (long)c.Length));
        var failures = _node.Store.ServerInfo.Failures;
        var fault = outcome.AllocatedBytes > allowedBytes ? $"allocates {outcome.AllocatedBytes} bytes"
            : outcome.HeldBytes > SmallNode.HeapBytes ? $"holds {outcome.HeldBytes} bytes"
            : outcome.Accesses > SmallNode.MaxAccesses ? "makes too many lookups"
            : failures.FirstOrDefault();
        if (fault is not null)
            _faults.TryAdd(name, $"{description}: {fault}");
        failures.Clear();
        return outcome;
    }
}
