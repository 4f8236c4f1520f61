using System.Security.Cryptography;
using System.Text;
using KvStore.Core.Memory;
using KvStore.Protocol.Resp;
using KvStore.Scripting.Sandbox;
using KvStore.Serving.Views;

namespace KvStore.Scripting;

/// <summary>
/// The scripts of one node, in Lua. The interpreter is made when the first script comes, so that a node without scripts
/// has none.
/// </summary>
public sealed class LuaScripts : IScripts, IFunctionEngine, IDisposable
{
    /// <summary>Only a client that generates scripts loads more. Their names fit into a peer's queue.</summary>
    private const int MaxKept = 65_536;

    /// <summary>Redis's limit on the code that registers a library's functions.</summary>
    private static readonly TimeSpan LoadLimit = TimeSpan.FromMilliseconds(500);

    // By the SHA-1 of their text in hexadecimal digits, which clients may write in any case.
    private readonly Dictionary<string, CompiledScript> _scripts = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, CompiledScript>.AlternateLookup<ReadOnlySpan<char>> _byDigits;

    // The same scripts by their text, so that EVAL computes a SHA-1 only for a new one.
    private readonly Dictionary<byte[], CompiledScript>.AlternateLookup<ReadOnlySpan<byte>> _byText =
        new Dictionary<byte[], CompiledScript>(BytesComparer.Instance).GetAlternateLookup<ReadOnlySpan<byte>>();

    // The scripts of EVAL and of SCRIPT LOAD, least recently run first.
    private readonly LinkedList<CompiledScript> _evaluated = [];
    private readonly LinkedList<CompiledScript> _kept = [];

    private readonly ScriptSettings _settings;
    private readonly TimeProvider _time;
    private readonly ulong _seed;
    private readonly Action<int, string> _log;
    private LuaSandbox? _sandbox;
    private long _sizeBytes;

    // Functions have an interpreter of their own, which outlives SCRIPT FLUSH.
    private LuaSandbox? _functions;

    /// <summary>Creates an empty cache.</summary>
    /// <param name="settings">What scripts may cost.</param>
    /// <param name="time">Measures for how long they run.</param>
    /// <param name="seed">Where their <c>math.random</c> begins; another one for each start of a node.</param>
    /// <param name="log">
    /// Gets what they log: Redis's level, from 0 for debugging to 3 for warnings, and the text.
    /// </param>
    public LuaScripts(ScriptSettings settings, TimeProvider time, ulong seed, Action<int, string> log)
    {
        ArgumentNullException.ThrowIfNull(settings);
        _settings = settings;
        _time = time;
        _seed = seed;
        _log = log;
        _byDigits = _scripts.GetAlternateLookup<ReadOnlySpan<char>>();
    }

    /// <inheritdoc/>
    public int Count => _scripts.Count;

    /// <inheritdoc/>
    public long TextBytes { get; private set; }

    /// <inheritdoc/>
    public long InterpreterBytes => _sandbox?.MemoryBytes ?? 0;

    /// <inheritdoc/>
    public long Evicted { get; private set; }

    /// <inheritdoc/>
    long IFunctionEngine.MemoryBytes => _functions?.MemoryBytes ?? 0;

    /// <inheritdoc/>
    public IEnumerable<IScript> All => _scripts.Values;

    /// <inheritdoc/>
    public IFunctionEngine Functions => this;

    /// <inheritdoc/>
    public TimeSpan CompileTime { get; private set; }

    /// <inheritdoc/>
    public TimeSpan CompileLimit => LoadLimit + _settings.TimeLimit;

    // The rest is left to the script that runs.
    private long MaxSizeBytes => _settings.MemoryBytes / 2;

    /// <inheritdoc/>
    public IScript? Find(ReadOnlySpan<byte> digest)
    {
        Span<char> digits = stackalloc char[2 * SHA1.HashSizeInBytes];
        return digest.Length == digits.Length && Encoding.Latin1.GetChars(digest, digits) == digits.Length
            && _byDigits.TryGetValue(digits, out var script) ? script : null;
    }

    /// <inheritdoc/>
    public ScriptFlags FlagsOf(ReadOnlySpan<byte> text) => ScriptHeader.Read(text, out _, out _) ?? ScriptFlags.None;

    /// <inheritdoc/>
    public IScript? Load(ReadOnlySpan<byte> text, out string error)
    {
        error = "";
        if (_byText.TryGetValue(text, out var known))
            return known;
        var digest = Convert.ToHexStringLower(SHA1.HashData(text));
        // SHA-1 has known collisions. As in Redis, the first text keeps the name.
        if (_scripts.TryGetValue(digest, out known))
            return known;
        if (ScriptHeader.Read(text, out var header, out error) is not { } flags)
        {
            error = "ERR " + error;
            return null;
        }
        if (!TryStart(ref _sandbox, out error))
            return null;
        int function;
        long size;
        while (!_sandbox!.TryCompile(text[header..], "@user_script"u8, out function, out size, out error))
        {
            if (_sandbox.IsOutOfMemory && _scripts.Count > 0)
            {
                Shrink(_evaluated.Count > 0 ? _evaluated : _kept, int.MaxValue, _sizeBytes / 2);
                continue;
            }
            error = "ERR Error compiling script (new function): " + error;
            return null;
        }
        size += text.Length;
        Shrink(_evaluated, _settings.MaxScripts - 1, MaxSizeBytes - size);
        Shrink(_kept, Math.Max(MaxKept, _settings.MaxScripts), MaxSizeBytes - size);
        var source = text.ToArray();
        var script = new CompiledScript(digest, flags, function, source, size);
        _evaluated.AddLast(script.Place);
        _scripts.Add(digest, script);
        _byText.Dictionary.Add(source, script);
        TextBytes += text.Length;
        _sizeBytes += size;
        return script;
    }

    /// <inheritdoc/>
    public void Keep(IScript script)
    {
        var compiled = (CompiledScript)script;
        compiled.IsKept = true;
        Touch(compiled);
    }

    /// <inheritdoc/>
    public void Run(IScript script, in ScriptCall call, ReplyWriter reply)
    {
        var compiled = (CompiledScript)script;
        Touch(compiled);
        _sandbox!.Run(compiled, in call, reply);
    }

    /// <inheritdoc/>
    public void Flush()
    {
        _scripts.Clear();
        _evaluated.Clear();
        _kept.Clear();
        _byText.Dictionary.Clear();
        (TextBytes, _sizeBytes) = (0, 0);
        _sandbox?.Dispose();
        _sandbox = null;
    }

    /// <inheritdoc/>
    public IReadOnlyList<LibraryFunction>? Compile(ReadOnlySpan<byte> body, bool isStored, out string error)
    {
        if (!TryStart(ref _functions, out error))
            return null;
        var startedAt = _time.GetTimestamp();
        var functions = _functions!.LoadLibrary(body, isStored ? CompileLimit : LoadLimit, out error);
        CompileTime += _time.GetElapsedTime(startedAt);
        return functions;
    }

    /// <inheritdoc/>
    public void Release(IReadOnlyList<LibraryFunction> functions)
    {
        foreach (var function in functions)
            _functions!.Release(function.Handle);
    }

    /// <inheritdoc/>
    public void Run(LibraryFunction callee, in ScriptCall call, ReplyWriter reply) =>
        _functions!.Run(callee, in call, reply);

    /// <inheritdoc/>
    public void Dispose()
    {
        Flush();
        _functions?.Dispose();
    }

    private bool TryStart(ref LuaSandbox? sandbox, out string error)
    {
        error = "";
        try
        {
            sandbox ??= new LuaSandbox(_settings, _time, _seed, _log);
            return true;
        }
        catch (Exception missing) when (missing.GetBaseException() is DllNotFoundException or BadImageFormatException)
        {
            error = "ERR scripts are not available: the Lua library (lua54) could not be loaded. On Linux it needs "
                + "glibc, which Alpine and other systems with musl lack; use an image based on Debian or Ubuntu";
            return false;
        }
    }

    private void Touch(CompiledScript script)
    {
        script.Place.List!.Remove(script.Place);
        (script.IsKept ? _kept : _evaluated).AddLast(script.Place);
    }

    // Evicts from a list until it has at most that many scripts, and the whole cache at most that size.
    private void Shrink(LinkedList<CompiledScript> scripts, int count, long sizeBytes)
    {
        while ((scripts.Count > count || _sizeBytes > sizeBytes) && scripts.First?.Value is { } script)
        {
            scripts.RemoveFirst();
            Evicted++;
            _scripts.Remove(script.Digest);
            _byText.Remove(script.Text.Span);
            _sandbox!.Release(script.Function);
            TextBytes -= script.Text.Length;
            _sizeBytes -= script.SizeBytes;
        }
    }
}
