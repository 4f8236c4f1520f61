using System.Text;
using KvStore.Commands.Views;
using KvStore.Core.Replication.Facets;
using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Execution.Functions;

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
internal sealed class FunctionLibraries(Administration store, IScripts scripts)
{
    /// <summary>A longer name is looked up through the heap.</summary>
    private const int MaxStackName = 128;

    private readonly Dictionary<string, LibraryFunction>.AlternateLookup<ReadOnlySpan<char>> _functions =
        new Dictionary<string, LibraryFunction>(StringComparer.OrdinalIgnoreCase)
            .GetAlternateLookup<ReadOnlySpan<char>>();

    private Dictionary<string, Library> _libraries = new(StringComparer.Ordinal);
    private UserRegistry _compiled = UserRegistry.Empty;

    /// <summary>The libraries as of the last <see cref="Refresh"/>.</summary>
    public IReadOnlyCollection<Library> All => _libraries.Values;

    /// <summary>The function with a name, in any case; null if there is none.</summary>
    public LibraryFunction? Find(ReadOnlySpan<byte> name)
    {
        Refresh();
        var text = name.Length <= MaxStackName ? stackalloc char[name.Length] : new char[name.Length];
        Encoding.Latin1.GetChars(name, text);
        return _functions.TryGetValue(text, out var function) ? function : null;
    }

    /// <summary>Compiles the libraries that have changed. Must not be called while a function runs.</summary>
    public void Refresh()
    {
        if (store.Registry != _compiled)
            Rebuild();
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
        Rebuild();
        return null;
    }

    private string? CompileBeside(
        List<Library> kept, IReadOnlyList<(string Name, string Code)> added, List<Library> compiled)
    {
        var taken = kept.SelectMany(static library => library.Functions).Select(static function => function.Name)
            .ToHashSet(StringComparer.OrdinalIgnoreCase);
        foreach (var (name, code) in added)
        {
            var library = Compile(name, code, isStored: false);
            compiled.Add(library);
            if (library.Error is not null)
                return library.Error;
            if (library.Functions.FirstOrDefault(function => !taken.Add(function.Name)) is { } repeated)
                return $"ERR Function {repeated.Name} already exists";
        }
        return null;
    }

    private void Rebuild()
    {
        _compiled = store.Registry;
        var (old, stored) = (_libraries, _compiled.Libraries.ToDictionary(StringComparer.Ordinal));
        foreach (var outdated in old.Values.Where(l => stored.GetValueOrDefault(l.Name) != l.Code).ToList())
        {
            old.Remove(outdated.Name);
            Release(outdated);
        }
        _libraries = new(StringComparer.Ordinal);
        _functions.Dictionary.Clear();
        foreach (var (name, code) in _compiled.Libraries)
        {
            _libraries[name] = old.GetValueOrDefault(name) is { Error: null } known
                ? known
                : Compile(name, code, isStored: true);
            // Two nodes may have accepted one function name at once. On every node, the first library by name has it.
            foreach (var function in _libraries[name].Functions)
                _functions.Dictionary.TryAdd(function.Name, function);
        }
    }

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
