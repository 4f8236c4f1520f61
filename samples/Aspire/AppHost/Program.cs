var builder = DistributedApplication.CreateBuilder(args);
var kv = builder.AddKvStore("kv", nodes: 3);
builder.AddDotnetProject("notes", "../Notes/Notes.csproj")
    .WithHttpEndpoint(int.Parse(builder.Configuration["NotesPort"] ?? "5080"))
    .WithHttpHealthCheck("/health")
    .WithReference(kv)
    .WaitFor(kv);
builder.Build().Run();
