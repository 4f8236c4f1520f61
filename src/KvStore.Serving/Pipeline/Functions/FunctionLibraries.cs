using System.Text;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Metadata;
using KvStore.Serving.Views;

namespace KvStore.Serving.Pipeline.Functions;

/// <summary>A compiled library.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Code">Its source, with one character for each byte.</param>
/// <param name="Functions">The functions that it has registered.</param>
/// <param name="Error">Why it has none on this node; null if it compiled.</param>
internal sealed record Library(string Name, string Code, IReadOnlyList<LibraryFunction> Functions, string? Error);

/// <summary>
/// The cluster's function libraries. Their code is replicated with the users, and a node compiles what has changed
/// when a command next needs it. Used on the store's turn.
/// </summary>
internal sealed class FunctionLibraries(Definitions store, IScripts scripts)
{
    /// <summary>A longer name is looked up through the heap.</summary>
    private const int MaxStackName = 128;

    // Failed libraries are retried after a pause, plus a multiple of the time that they took.
    private const long RetryAfterMs = 1000;
    private const long RetryTimeFactor = 10;

    /// <summary>The error of a library that is left for the next command.</summary>
    private const string Pending = "ERR this node is still compiling its libraries, try again";

    private readonly Dictionary<string, LibraryFunction>.AlternateLookup<ReadOnlySpan<char>> _functions =
        new Dictionary<string, LibraryFunction>(StringComparer.OrdinalIgnoreCase)
            .GetAlternateLookup<ReadOnlySpan<char>>();

    private Dictionary<string, Library> _libraries = new(StringComparer.Ordinal);
    private long _retryAtMs;

    // Null while a rebuild is unfinished.
    private DefinitionSet? _compiled = DefinitionSet.Empty;

    /// <summary>The libraries as of the last <see cref="Refresh"/>.</summary>
    public IReadOnlyCollection<Library> All => _libraries.Values;

    private TimeSpan CompileTime => scripts.Functions?.CompileTime ?? TimeSpan.Zero;

    /// <summary>The function with a name, in any case; or null. A miss retries the libraries that failed.</summary>
    public LibraryFunction? Find(ReadOnlySpan<byte> name, long elapsedMs)
    {
        var mayRetry = store.Current == _compiled && elapsedMs >= _retryAtMs;
        Refresh();
        var text = name.Length <= MaxStackName ? stackalloc char[name.Length] : new char[name.Length];
        Encoding.Latin1.GetChars(name, text);
        if (_functions.TryGetValue(text, out var function) || !mayRetry || All.All(static l => l.Error is null))
            return function;
        _retryAtMs = elapsedMs + RetryAfterMs;
        Rebuild(retriesFailed: true);
        return _functions.TryGetValue(text, out function) ? function : null;
    }

    /// <summary>Compiles changed libraries, for a limited time. Must not be called while a function runs.</summary>
    public void Refresh()
    {
        if (store.Current != _compiled)
            Rebuild(retriesFailed: _compiled is not null);
    }

    /// <summary>Stores libraries on all nodes, all or none. Returns null, or a complete error line.</summary>
    /// <param name="added">With distinct names. Each replaces the library of its name.</param>
    /// <param name="deletesOthers">Whether all other libraries are deleted.</param>
    public string? Put(IReadOnlyList<(string Name, string Code)> added, bool deletesOthers)
    {
        Refresh();
        var names = added.Select(static library => library.Name);
        var others = All.ExceptBy(names, static library => library.Name, StringComparer.Ordinal).ToList();
        var (kept, deleted) = deletesOthers ? ([], others) : (others, new List<Library>());
        var compiled = new List<Library>();
        var error = CompileBeside(kept, added, compiled)
            ?? store.PutLibraries([.. added, .. deleted.Select(static library => (library.Name, ""))]);
        if (error is not null)
        {
            compiled.ForEach(Release);
            return error;
        }
        foreach (var library in compiled)
        {
            Release(_libraries.GetValueOrDefault(library.Name));
            _libraries[library.Name] = library;
        }
        Rebuild(retriesFailed: false);
        return null;
    }

    private string? CompileBeside(
        List<Library> kept, IReadOnlyList<(string Name, string Code)> added, List<Library> compiled)
    {
        // The names of their functions are not known yet.
        if (kept.Exists(static library => library.Error is Pending))
            return Pending;
        var start = CompileTime;
        var taken = kept.SelectMany(static library => library.Functions).Select(static function => function.Name)
            .ToHashSet(StringComparer.OrdinalIgnoreCase);
        foreach (var (name, code) in added)
        {
            if (IsOutOfTime(start))
                return "ERR the libraries take too long to load together (kv.scripts.time-limit)";
            var library = Compile(name, code, isStored: false);
            compiled.Add(library);
            if (library.Error is not null)
                return library.Error;
            if (library.Functions.FirstOrDefault(function => !taken.Add(function.Name)) is { } repeated)
                return $"ERR Function {repeated.Name} already exists";
        }
        return null;
    }

    private void Rebuild(bool retriesFailed)
    {
        _compiled = null;
        ReadRegistry(retriesFailed);
        var start = CompileTime;
        foreach (var (name, code, _, _) in All.Where(static library => library.Error is Pending).ToList())
        {
            if (IsOutOfTime(start))
                break;
            var before = CompileTime;
            _libraries[name] = Compile(name, code, isStored: true);
            if (_libraries[name].Error is not null)
                _retryAtMs += RetryTimeFactor * (long)(CompileTime - before).TotalMilliseconds;
        }
        _functions.Dictionary.Clear();
        // At level one, two nodes may accept one function name. On every node, the first library by name has it.
        foreach (var function in store.Current.Libraries.SelectMany(library => _libraries[library.Name].Functions))
            _functions.Dictionary.TryAdd(function.Name, function);
        if (All.All(static library => library.Error is not Pending))
            _compiled = store.Current;
    }

    private void ReadRegistry(bool retriesFailed)
    {
        var old = _libraries;
        _libraries = new(StringComparer.Ordinal);
        foreach (var (name, code) in store.Current.Libraries)
        {
            var isKept = old.TryGetValue(name, out var known) && known.Code == code
                && (known.Error is null || !retriesFailed);
            _libraries[name] = isKept ? known! : new(name, code, [], Pending);
            if (isKept)
                old.Remove(name);
        }
        foreach (var outdated in old.Values)
            Release(outdated);
    }

    private bool IsOutOfTime(TimeSpan start) => CompileTime - start > scripts.Functions?.CompileLimit;

    private Library Compile(string name, string code, bool isStored)
    {
        // The header's line feed stays, so that lines keep their numbers.
        var body = Encoding.Latin1.GetBytes(code[Math.Max(0, code.IndexOf('\n', StringComparison.Ordinal))..]);
        var error = "ERR Engine 'lua' not found";
        var functions = scripts.Functions?.Compile(body, isStored, out error);
        return new(name, code, functions ?? [], functions is null ? error : null);
    }

    private void Release(Library? library) => scripts.Functions?.Release(library?.Functions ?? []);
}
