using System.Text;
using KvStore.Protocol.Resp;
using KvStore.Serving.Sessions;
using KvStore.Serving.Views;

namespace KvStore.Commands.Tests;

/// <summary>
/// A language without an interpreter: a script is lines of commands, <c>$1</c> is its first key or argument, and the
/// reply to the last line, as the store gives it to scripts, is what it answers. A first line <c>#</c> has its flags in
/// words.
/// </summary>
internal sealed class TestScripts : IScripts
{
    public IAnnouncement? RoundTrip { get; init; }

    private readonly Dictionary<string, Script> _scripts = new(StringComparer.OrdinalIgnoreCase);

    public int Count => _scripts.Count;

    public long TextBytes => _scripts.Values.Sum(static s => s.Text.Length);

    public long InterpreterBytes => 1000;

    public IEnumerable<IScript> All => _scripts.Values;

    public IScript? Find(ReadOnlySpan<byte> digest) => _scripts.GetValueOrDefault(Encoding.Latin1.GetString(digest));

    public IScript? Load(ReadOnlySpan<byte> text, out string error)
    {
        error = "ERR empty script";
        if (text.IsEmpty)
            return null;
        var script = new Script(Encoding.Latin1.GetString(text));
        if (_scripts.GetValueOrDefault(script.Digest) is { } known && known.Source == script.Source)
            return known;
        return _scripts[script.Digest] = script;
    }

    public ScriptFlags FlagsOf(ReadOnlySpan<byte> text) => new Script(Encoding.Latin1.GetString(text)).Flags;

    public void Run(IScript script, in ScriptCall call, ReplyWriter reply)
    {
        var answer = "";
        foreach (var line in ((Script)script).Lines)
        {
            var arguments = new ArgumentList();
            foreach (var word in line.Split(' '))
            {
                if (word is ['$', var digit])
                    arguments.Add(call.Arguments[call.FirstKey + digit - '1']);
                else
                    arguments.Add(Encoding.Latin1.GetBytes(word));
            }
            answer = Encoding.Latin1.GetString(call.Caller.Execute(arguments)).TrimEnd();
        }
        reply.Simple(Encoding.Latin1.GetBytes(answer.Replace("\r\n", "  ", StringComparison.Ordinal)));
    }

    public void Keep(IScript script) => ((Script)script).IsKept = true;

    public IAnnouncement? AwaitRoundTrip() => RoundTrip;

    public void Flush() => _scripts.Clear();

    private sealed record Script(string Source) : IScript
    {
        public string Digest { get; } = Source.Length.ToString("d40", null);

        public ReadOnlyMemory<byte> Text => Encoding.Latin1.GetBytes(Source);

        public bool IsKept { get; set; }

        public long Stamp { get; set; }

        public ScriptFlags Flags =>
            Source[0] == '#' ? Enum.Parse<ScriptFlags>(Source.Split('\n')[0][1..]) : ScriptFlags.None;

        public IEnumerable<string> Lines => Source.Split('\n').Where(static l => l is not ['#', ..]);
    }
}
