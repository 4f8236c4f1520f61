using KvStore.Protocol.Resp;

namespace KvStore.Serving.Views;

/// <summary>A function that a library has registered.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Description">Its description; null for none.</param>
/// <param name="Flags">Its flags, with <see cref="ScriptFlags.Declared"/>.</param>
/// <param name="Handle">Identifies it to its engine.</param>
public sealed record LibraryFunction(string Name, byte[]? Description, ScriptFlags Flags, int Handle);

/// <summary>Compiles and runs the functions of libraries. Called on the store's turn only.</summary>
public interface IFunctionEngine
{
    /// <summary>The time that all calls of <see cref="Compile"/> have taken.</summary>
    TimeSpan CompileTime { get; }

    /// <summary>The time after which a series of compilations starts no further one.</summary>
    TimeSpan CompileLimit { get; }

    /// <summary>The memory of the functions' interpreter.</summary>
    long MemoryBytes { get; }

    /// <summary>Runs a library's code, and returns the functions that it registers; null if it fails.</summary>
    /// <param name="body">The code after its header.</param>
    /// <param name="isStored">True if a node has already accepted it. It then gets more time.</param>
    /// <param name="error">A complete error line.</param>
    IReadOnlyList<LibraryFunction>? Compile(ReadOnlySpan<byte> body, bool isStored, out string error);

    /// <summary>Frees functions, which must not be run again.</summary>
    void Release(IReadOnlyList<LibraryFunction> functions);

    /// <summary>Runs a function and answers what it returns, or the error that has ended it.</summary>
    void Run(LibraryFunction callee, in ScriptCall call, ReplyWriter reply);
}
